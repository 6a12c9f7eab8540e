// Each rule about objects: when it becomes an alert, what that says, and when it is over.

import assert from 'node:assert/strict';
import type { ContainerStatus } from 'kubernetes-types/core/v1.d.ts';
import type { KindName, KubernetesObject } from '../../../../actors/kinds/kinds.ts';
import { timestamp } from '../../../../actors/kinds/meta/meta.ts';
import { NO_VARIANT, WRONG_ARCHITECTURE } from '../../../../actors/objects/images/architecture.ts';
import type { ObjectWrite } from '../../../../actors/objects/objects.ts';
import { createObjects } from '../../../../actors/objects/store/object-store.ts';
import { firingIn } from '../../../../actors/zone/health/alert.ts';
import { alertController } from '../../../../actors/zone/health/alert-controller.ts';
import { createSeededRandom, createSystemClock } from '../../../../runtime/index.ts';
import { createAuthority } from '../../api/certificates.ts';
import { createMemoryStore } from '../../objects/memory-store.ts';
import { testSources } from './sources.ts';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const DAY = 24 * HOUR;
const BEGIN = Date.parse('2031-03-01T00:00:00Z');
/** An alert is over when all was well for so long. */
const WELL = 2 * MINUTE;

/** The controller over objects, woken only by changes and by the times that it asks for. */
async function watched() {
  const store = createMemoryStore();
  const { view, write } = createObjects(store);
  const controller = alertController(store.view, testSources(store, view, createSystemClock()));
  const random = createSeededRandom(1);
  const due = new Map<string, number>();
  let nowMs = BEGIN;
  view.watch(controller.kinds, (change) => {
    for (const key of controller.keysOf(change, view)) due.set(key, nowMs);
  });
  const written = async (type: ObjectWrite['type'], kind: KindName, object: KubernetesObject) => {
    const result = await write([{ type, kind, object }]);
    if (!result.ok) throw result.error;
  };
  const namespaceOf = (kind: KindName): string =>
    ['AlertReceiver', 'IngressClass', 'Namespace', 'Node'].includes(kind) ? '' : 'shop';
  const put = (kind: KindName, name: string, content: object = {}, more: object = {}) => {
    const namespace = namespaceOf(kind);
    const old = view.get(kind, namespace, name);
    const metadata = { name, namespace, uid: name, ...old?.metadata, ...more };
    return written(old === undefined ? 'create' : 'update', kind, { ...content, metadata });
  };
  const remove = (kind: KindName, name: string) =>
    written('delete', kind, view.get(kind, namespaceOf(kind), name)!);
  /** The alerts so long after the beginning. */
  const at = (afterMs: number) => {
    for (;;) {
      const [next] = [...due].sort(([, a], [, b]) => a - b);
      if (next === undefined || next[1] > BEGIN + afterMs) break;
      const [key] = next;
      nowMs = next[1];
      due.delete(key);
      const { also, requeueAfterMs } = controller.reconcile(view, key, { nowMs, random });
      if (also !== undefined) store.apply(also);
      if (requeueAfterMs !== undefined) due.set(key, nowMs + requeueAfterMs);
    }
    nowMs = BEGIN + afterMs;
    return [...firingIn(store.view).values()];
  };
  const told = (afterMs: number): readonly string[] =>
    at(afterMs).map(({ severity, rule, title }) => `${severity} ${rule}: ${title}`);
  await put('Namespace', 'shop');
  await put('AlertReceiver', 'phone');
  return { put, remove, at, told };
}

const condition = (type: string, status: string, message = '', afterMs = 0) => ({
  type,
  status,
  message,
  lastTransitionTime: timestamp(BEGIN + afterMs),
});

const pod = (container: Partial<ContainerStatus>) => ({
  spec: { nodeName: 'one', containers: [{ name: 'main', image: 'web:2' }] },
  status: {
    phase: 'Running',
    startTime: timestamp(BEGIN),
    conditions: [condition('Ready', container.ready === true ? 'True' : 'False')],
    containerStatuses: [{ name: 'main', restartCount: 0, ...container }],
  },
});

const ownedBy = (kind: string, name: string) => ({
  ownerReferences: [{ kind, name, uid: name, controller: true }],
});

describe('the rule', () => {
  it('out-of-memory names the workload at once, although its pod runs again, and ends after an hour', async () => {
    const { put, at, told } = await watched();
    const terminated = { exitCode: 137, reason: 'OOMKilled', finishedAt: timestamp(BEGIN) };
    await put('StatefulSet', 'db', { spec: { replicas: 1 }, status: { readyReplicas: 1 } });
    const killed = pod({ ready: true, restartCount: 1, lastState: { terminated } });
    await put('Pod', 'db-0', killed, ownedBy('StatefulSet', 'db'));
    assert.deepEqual(told(0), [
      'warning out-of-memory: StatefulSet shop/db ran out of memory on one',
    ]);
    assert.match(at(HOUR)[0]!.why!, /^container main of pod db-0 used too much memory/);
    assert.deepEqual(told(HOUR + WELL), []);
  });

  it('cannot-start waits five minutes, quotes the reason, and ignores a slow start', async () => {
    const { put, at, told } = await watched();
    const waiting = { reason: 'ImagePullBackOff', message: 'there is no image web:2' };
    await put('Pod', 'web', pod({ state: { waiting } }));
    await put('Pod', 'slow', pod({ state: { waiting: { reason: 'ContainerCreating' } } }));
    assert.deepEqual(told(5 * MINUTE - 1), []);
    assert.deepEqual(told(5 * MINUTE), ['warning cannot-start: Pod shop/web cannot start on one']);
    assert.equal(at(6 * MINUTE)[0]!.why, 'container main of pod web cannot get the image web:2');
    await put('Pod', 'slow', pod({ ready: true, state: { running: {} } }));
    await put('Pod', 'web', pod({ ready: true, state: { running: {} } }));
    assert.deepEqual(told(HOUR + WELL), []);
  });

  it('names the architecture if the image has no variant for the machine', async () => {
    const { put, at } = await watched();
    const waiting = { reason: 'ErrImagePull', message: `image web:2: ${NO_VARIANT}, amd64` };
    await put('Pod', 'web', pod({ state: { waiting } }));
    const [alert] = at(6 * MINUTE);
    assert.ok(alert!.why!.endsWith(`web:2: ${NO_VARIANT}, amd64`), alert!.why);
    assert.match(alert!.remedy!, /kubernetes.io\/arch/);
  });

  it('names the architecture as the cause of crashes, if the node has reported it', async () => {
    const { put, at } = await watched();
    const message = 'the image is built for arm64, but this machine is amd64';
    const involvedObject = {
      kind: 'Pod',
      namespace: 'shop',
      name: 'web',
      uid: 'web',
      fieldPath: 'spec.containers{main}',
    };
    const terminated = { exitCode: 1, startedAt: timestamp(BEGIN), finishedAt: timestamp(BEGIN) };
    const state = { waiting: { reason: 'CrashLoopBackOff' } };
    await put('Pod', 'web', pod({ restartCount: 5, state, lastState: { terminated } }));
    await put('Event', 'web.1', {
      type: 'Warning',
      reason: WRONG_ARCHITECTURE,
      message,
      involvedObject,
    });
    assert.equal(at(6 * MINUTE)[0]?.why, `container main of pod web fails: ${message}`);
  });

  it('names a postStart hook that does not end', async () => {
    const { put, at } = await watched();
    const state = { waiting: { reason: 'ContainerCreating' } };
    const containers = [{ name: 'main', lifecycle: { postStart: { sleep: { seconds: 9_999 } } } }];
    const spec = { nodeName: 'one', containers };
    await put('Pod', 'new', { ...pod({ state }), spec });
    await put('Pod', 'web', { ...pod({ state, containerID: 'cri://1' }), spec });
    assert.deepEqual(
      at(HOUR).map(({ why }) => why),
      ['pod new is starting', 'container main of pod web waits for its postStart hook'],
    );
  });

  it('no-room waits ten minutes, quotes the scheduler, and ignores a pod that is held back on purpose', async () => {
    const { put, at, told } = await watched();
    const refused = condition('PodScheduled', 'False', '0/3 nodes have the memory');
    const gated = { ...condition('PodScheduled', 'False'), reason: 'SchedulingGated' };
    await put('Pod', 'big', { spec: {}, status: { phase: 'Pending', conditions: [refused] } });
    await put('Pod', 'held', {
      spec: { schedulingGates: [{ name: 'queue' }] },
      status: { phase: 'Pending', conditions: [gated] },
    });
    assert.deepEqual(told(10 * MINUTE - 1), []);
    assert.deepEqual(told(10 * MINUTE), ['warning no-room: Pod shop/big has an unschedulable pod']);
    assert.equal(at(HOUR)[0]!.why, '0/3 nodes have the memory');
    await put('Pod', 'big', pod({ ready: true }));
    assert.deepEqual(told(HOUR + WELL), []);
  });

  for (const [type, what] of [
    ['DiskPressure', 'disk'],
    ['MemoryPressure', 'memory'],
    ['PIDPressure', 'processes'],
  ] as const) {
    it(`machine-short fires after five minutes of low ${what}, and is replaced by the machine's loss`, async () => {
      const { put, told } = await watched();
      const node = (ready: object) => ({
        status: { conditions: [ready, condition(type, 'True')] },
      });
      await put('Node', 'one', node(condition('Ready', 'True')));
      assert.deepEqual(told(5 * MINUTE - 1), []);
      assert.deepEqual(told(5 * MINUTE), [`warning machine-short: Machine one is low on ${what}`]);
      await put('Node', 'one', node(condition('Ready', 'Unknown', '', 5 * MINUTE)));
      assert.deepEqual(told(7 * MINUTE), ['warning machine-lost: Machine one is lost']);
    });
  }

  it('job-failed fires for a Job at once, and for a day', async () => {
    const { put, at, told } = await watched();
    await put('Job', 'move', {
      status: { conditions: [condition('Failed', 'True', 'too often')] },
    });
    assert.deepEqual(told(0), ['warning job-failed: Job shop/move failed']);
    assert.equal(at(DAY)[0]!.why, 'too often');
    assert.deepEqual(told(DAY + WELL), []);
  });

  it('job-failed fires for a CronJob until one of its later Jobs succeeds', async () => {
    const { put, at, told } = await watched();
    const run = (name: string, end: string, afterMs: number) => {
      const status = { conditions: [condition(end, 'True', '', afterMs)] };
      const creationTimestamp = timestamp(BEGIN + afterMs);
      return put('Job', name, { status }, { ...ownedBy('CronJob', 'save'), creationTimestamp });
    };
    await put('CronJob', 'save');
    await run('save-1', 'Failed', 0);
    assert.deepEqual(told(0), ['warning job-failed: CronJob shop/save failed']);
    assert.match(at(HOUR)[0]!.remedy!, /skein logs job\/save-1 --since 24h -n shop/);
    await run('save-2', 'Complete', HOUR);
    assert.deepEqual(told(HOUR + WELL), []);
  });

  it('certificate-ends warns a week before, gets critical on the last day, and ends with a new one', async () => {
    const { put, told } = await watched();
    const { issue } = await createAuthority();
    const secret = async (afterMs: number) => {
      const { certificate } = await issue('CN=a.org', 'server', [], new Date(BEGIN + afterMs));
      const data = { 'tls.crt': Buffer.from(certificate).toString('base64') };
      return { type: 'kubernetes.io/tls', data };
    };
    for (const name of ['shown', 'unused']) await put('Secret', name, await secret(30 * DAY));
    await put('Ingress', 'web', { spec: { tls: [{ hosts: ['a.org'], secretName: 'shown' }] } });
    const title =
      'certificate-ends: The certificate for a.org is valid only until 2031-03-31T00:00:00Z';
    assert.deepEqual(told(23 * DAY - 1), []);
    assert.deepEqual(told(23 * DAY), [`warning ${title}`]);
    assert.deepEqual(told(29 * DAY), [`critical ${title}`]);
    assert.deepEqual(told(30 * DAY), [`critical ${title}`]);
    await put('Secret', 'shown', await secret(120 * DAY));
    assert.deepEqual(told(30 * DAY + WELL), []);
  });

  it("recommends ACME first if a Compose project's certificate is missing", async () => {
    const { put, at } = await watched();
    await put('IngressClass', 'skein', { spec: { controller: 'skein.dev/ingress' } });
    const spec = { ingressClassName: 'skein', tls: [{ hosts: ['a.org'], secretName: 'absent' }] };
    const creationTimestamp = timestamp(BEGIN);
    const labels = { 'skein.dev/compose-project': 'shop' };
    await put('Ingress', 'generated', { spec }, { creationTimestamp, labels });
    await put('Ingress', 'written', { spec }, { creationTimestamp });
    const [generated, written] = at(HOUR);
    assert.match(generated!.remedy!, /^As a cluster administrator, get certificates/);
    assert.match(written!.remedy!, /^Correct its secretName/);
  });
});

describe('an alert of a namespace that is gone', () => {
  it('does not continue for the same fault in a new namespace of that name', async () => {
    const { put, remove, at } = await watched();
    const failed = (why: string) => ({
      status: { conditions: [condition('Failed', 'True', why)] },
    });
    await put('Job', 'move', failed('words of the old one'));
    assert.equal(at(0).length, 1);
    await remove('Job', 'move');
    await remove('Namespace', 'shop');
    await put('Namespace', 'shop', {}, { uid: 'new' });
    await put('Job', 'move', failed('words of the new one'));
    assert.deepEqual(
      at(MINUTE).map(({ why }) => why),
      ['words of the new one'],
    );
  });
});
