// `skein drain` and `skein machines reboot` when responses are lost, and after Ctrl-C.

import assert from 'node:assert/strict';
import { withApi, type Client, type Request } from '../../../cli/client/client.ts';
import { indexResources } from '../../../cli/client/resources.ts';
import type { Session } from '../../../cli/client/session.ts';
import { drainNodes } from '../../../cli/machines/draining.ts';
import { rebootMachines } from '../../../cli/machines/rebooting.ts';
import { refused, unreachablePeer } from '../../../cli/shell/failure.ts';
import type { Terminal } from '../../../cli/shell/terminal.ts';
import type { Clock } from '../../../runtime/index.ts';

const LONGEST_PAUSE_MS = 2_000;

/** Pauses pass at once, and the timers of deadlines never fire. */
function hurriedClock(): Clock {
  let nowMs = 0;
  return {
    monotonicMs: () => nowMs,
    wallMs: () => nowMs,
    setTimer: (delayMs, fire) => {
      if (delayMs > LONGEST_PAUSE_MS) return { cancel: () => undefined };
      const immediate = setImmediate(() => {
        nowMs += delayMs;
        fire();
      });
      return { cancel: () => clearImmediate(immediate) };
    },
  };
}

function fakeContext(respond: (request: Request) => unknown) {
  const interrupt = new AbortController();
  const printed: string[] = [];
  const print = (text: string): void => void printed.push(text.trimEnd());
  const json = (request: Request): Promise<unknown> => Promise.resolve(request).then(respond);
  const client = withApi({ json, clock: hurriedClock(), note: print } as Client);
  const terminal = { out: print, err: print, interrupted: interrupt.signal } as Terminal;
  return { client, terminal, interrupt, printed };
}

const podOn = (nodeName: string, uid: string) => ({
  metadata: {
    namespace: 'shop',
    name: 'db-0',
    uid,
    ownerReferences: [{ kind: 'StatefulSet', name: 'db', controller: true }],
  },
  spec: { nodeName },
  status: { conditions: [{ type: 'Ready', status: 'True' }] },
});

describe('a drain', () => {
  it('does not evict the replacement of a pod after a lost response', async () => {
    let evictions = 0;
    const { client, terminal, printed } = fakeContext(({ path }) => {
      const pod = evictions === 0 ? podOn('m1', 'old') : podOn('m2', 'new');
      if (path.endsWith('/eviction') && ++evictions === 1) throw unreachablePeer('lost');
      if (path.endsWith('/db-0')) return pod;
      return path.includes('/nodes/') ? {} : { items: path.includes('/pods?') ? [pod] : [] };
    });
    const core = { group: '', version: 'v1', shortNames: [], categories: [], verbs: [] };
    const resources = indexResources([
      { ...core, kind: 'Pod', singular: 'pod', plural: 'pods', namespaced: true },
      {
        ...core,
        kind: 'PersistentVolume',
        singular: 'persistentvolume',
        plural: 'persistentvolumes',
        namespaced: false,
      },
    ]);
    await drainNodes({ client, resources: () => Promise.resolve(resources) } as Session, terminal, {
      nodes: ['m1'],
      timeoutMs: 60_000,
      force: false,
      ignoresDaemonSets: false,
      deletesEmptyDirs: false,
      movesVolumes: false,
    });
    assert.equal(evictions, 1);
    assert.deepEqual(printed.slice(-2), ['pod/db-0 evicted', 'node/m1 drained']);
  });
});

describe('a rolling reboot', () => {
  const options = { names: [], stepTimeoutMs: 900_000 };

  /** Two machines with one pod. A reboot loses its response, and the next `outage` requests get 503. */
  function zone({ outage, isInterrupted }: { outage: number; isInterrupted: boolean }) {
    const machines = ['m1', 'm2'].map((name) => ({
      metadata: { name },
      spec: {} as { unschedulable?: boolean | null; taints?: unknown[] },
      status: { isAlive: true, boot: 'first', conditions: [{ type: 'Ready', status: 'True' }] },
    }));
    let pod = podOn('m1', 'm1');
    let failing = 0;
    const context = fakeContext(({ method = 'GET', path, body }) => {
      if (failing-- > 0) throw refused('no leader', { code: 503, reason: 'ServiceUnavailable' });
      const { metadata, spec } = (body ?? {}) as { metadata?: { name?: string }; spec?: object };
      const machine = machines.find(
        ({ metadata: { name } }) => name === metadata?.name || path.endsWith(`/${name}`),
      );
      if (path.endsWith('/selfsubjectaccessreviews')) return { status: { allowed: true } };
      if (path.endsWith('/pods')) return { items: [pod] };
      if (path.endsWith('/eviction')) {
        const other = pod.spec.nodeName === 'm1' ? 'm2' : 'm1';
        pod = podOn(other, `${pod.metadata.uid}-${other}`);
        return {};
      }
      if (machine === undefined) return { items: structuredClone(machines) };
      if (method !== 'POST')
        return structuredClone({ ...machine, spec: Object.assign(machine.spec, spec) });
      machine.status.boot = 'second';
      failing = outage;
      if (isInterrupted) context.interrupt.abort();
      throw unreachablePeer('lost');
    });
    const marked = (): readonly string[] =>
      machines
        .filter(({ spec }) => spec.unschedulable === true || (spec.taints ?? []).length > 0)
        .map(({ metadata }) => metadata.name);
    return { ...context, marked };
  }

  it('outlasts minutes without a leader', async () => {
    const context = zone({ outage: 200, isInterrupted: false });
    await rebootMachines(context, options);
    assert.deepEqual(
      context.printed,
      ['m1', 'm2'].flatMap((name) => [
        `${name}: moving the pods of shop/db`,
        `${name}: rebooting`,
        `${name} rebooted`,
      ]),
    );
    assert.deepEqual(context.marked(), []);
  });

  it('takes its cordon and its taints back after Ctrl-C, also during an outage', async () => {
    const context = zone({ outage: 5, isInterrupted: true });
    await assert.rejects(rebootMachines(context, options), { name: 'AbortError' });
    assert.equal(context.printed.at(-1), 'To continue, run: skein machines reboot m1 m2');
    assert.deepEqual(context.marked(), []);
  });
});
