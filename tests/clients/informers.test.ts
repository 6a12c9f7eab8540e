// Informers of @kubernetes/client-node: when their peer dies or stops its API, they resume at another peer from their
// last revision.

import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { CoreV1Api, ListWatch, Watch } from '@kubernetes/client-node';
import type { KubeConfig, V1ConfigMap } from '@kubernetes/client-node';
import { PEER_NAMES } from '../../cli/machines/demo/demo-cluster.ts';
import { leaderOf, type PeerName } from '../e2e/cluster.ts';
import { configAt, useSharedCluster } from './shared-cluster.ts';

const NAMESPACE = 'informers';
const LABELS = { for: 'informers' };

/** Identifies an event, including the object's version if the object still exists. */
const told = (type: string, { metadata }: V1ConfigMap): string =>
  type === 'DELETED'
    ? `${type} ${metadata?.name}`
    : `${type} ${metadata?.name} ${metadata?.resourceVersion}`;

/** Makes, changes and removes one object after another until it is stopped. */
class Writer {
  /** The events that a watch must deliver, in order. */
  readonly expected: string[] = [];
  readonly #api: CoreV1Api;
  #isOver = false;
  readonly #writing: Promise<void>;

  constructor(config: KubeConfig) {
    this.#api = config.makeApiClient(CoreV1Api);
    this.#writing = this.#write();
  }

  async #write(): Promise<void> {
    const namespace = NAMESPACE;
    for (let i = 0; !this.#isOver; i++) {
      const name = `one-${i}`;
      const body = { metadata: { name, labels: LABELS }, data: { step: 'made' } };
      const made = await this.#api.createNamespacedConfigMap({ namespace, body });
      this.expected.push(told('ADDED', made));
      made.data = { step: 'changed' };
      const changed = await this.#api.replaceNamespacedConfigMap({ namespace, name, body: made });
      this.expected.push(told('MODIFIED', changed));
      await this.#api.deleteNamespacedConfigMap({ namespace, name });
      this.expected.push(told('DELETED', made));
    }
  }

  async stop(): Promise<void> {
    this.#isOver = true;
    await this.#writing;
  }
}

/** Reports each event as it arrives, before the informer drops those that it already knows. */
class ToldWatch extends Watch {
  readonly seen: string[] = [];
  readonly updates = new EventEmitter();

  override watch(...[path, query, callback, done]: Parameters<Watch['watch']>) {
    const tell: typeof callback = (phase, object: V1ConfigMap, event) => {
      this.seen.push(told(phase, object));
      callback(phase, object, event);
      this.updates.emit('event');
    };
    return super.watch(path, query, tell, done);
  }

  async until(holds: () => boolean): Promise<void> {
    while (!holds()) await once(this.updates, 'event');
  }
}

describe('an informer', function () {
  const shared = useSharedCluster();

  it('goes on at another peer where it was, without a gap and without anything told twice', async () => {
    const { cluster } = shared();
    const leader = await leaderOf(cluster, 'peer-1');
    const [first, second] = PEER_NAMES.filter((name) => name !== leader);
    const writing = configAt(cluster, leader);
    const core = writing.makeApiClient(CoreV1Api);
    await core.createNamespace({ body: { metadata: { name: NAMESPACE } } });

    const config = configAt(cluster, first!);
    const watch = new ToldWatch(config);
    const path = `/api/v1/namespaces/${NAMESPACE}/configmaps`;
    const labelSelector = 'for=informers';
    let lists = 0;
    const list = () => {
      lists += 1;
      const api = config.makeApiClient(CoreV1Api);
      return api.listNamespacedConfigMap({ namespace: NAMESPACE, labelSelector });
    };
    const informer = new ListWatch<V1ConfigMap>(path, watch, list, false, labelSelector);
    const kept = new Map<string, string>();
    const nameOf = ({ metadata }: V1ConfigMap): string => metadata?.name ?? '';
    informer.on('add', (object) => kept.set(nameOf(object), 'made'));
    informer.on('update', (object) => kept.set(nameOf(object), 'changed'));
    informer.on('delete', (object) => kept.delete(nameOf(object)));

    const order: readonly PeerName[] = [second!, first!];
    let moves = 0;
    let isOver = false;
    informer.on('error', () => {
      if (isOver) return;
      config.setCurrentContext(order[moves++ % order.length]!);
      void informer.start();
    });
    await informer.start();
    const writer = new Writer(writing);
    const untilMore = (): Promise<void> => {
      const target = watch.seen.length + 30;
      return watch.until(() => watch.seen.length >= target);
    };

    await untilMore();
    await cluster.kill([first!]);
    await untilMore();
    assert.equal(moves, 1);
    await cluster.flock.restartDead();
    cluster.signal(second!, 'SIGTERM');
    await cluster.flock.exited(second!);
    await untilMore();
    assert.equal(config.getCurrentContext(), first);
    await writer.stop();
    await watch.until(() => watch.seen.length >= writer.expected.length);
    isOver = true;
    await informer.stop();
    await cluster.flock.restartDead();

    assert.deepEqual(watch.seen, writer.expected);
    assert.equal(lists, 1);
    assert.equal(kept.size, 0);
  });
});
