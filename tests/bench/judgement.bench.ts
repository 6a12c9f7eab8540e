// The cost of the leader's write guard in microseconds per transaction, compared with applying and following the
// transaction.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { dutyKey } from '../../actors/zone/duties/duty.ts';
import { formatBehalf, type Behalf } from '../../actors/objects/store/write-origin.ts';
import { encodeObject } from '../../actors/objects/store/object-codec.ts';
import { objectKey, storeKey } from '../../actors/objects/store/object-keys.ts';
import { createObjects } from '../../actors/objects/store/object-store.ts';
import { schedulingDuties } from '../../actors/zone/scheduling/scheduler-actor.ts';
import { encodeCommand } from '../../consensus/store/command.ts';
import { createStateMachine } from '../../consensus/store/state-machine.ts';
import type { Compare, Operation, Transaction } from '../../consensus/index.ts';
import { createSystemClock } from '../../runtime/index.ts';
import { judgeOf } from '../actors/zone/write-guard/guarded-store.ts';
import { createMemoryStore } from '../actors/objects/memory-store.ts';

const users = 1_000;
const pods = 100;
const forMs = 1_000;

const store = createMemoryStore();
const objects = createObjects(store);

const podOf = (at: number, nodeName: string | undefined): Pod => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: {
    name: `pod-${at}`,
    namespace: 'default',
    uid: `uid-${at}`,
    labels: { app: 'web', tier: 'front' },
    annotations: { note: 'x'.repeat(500) },
  },
  spec: {
    containers: [
      {
        name: 'main',
        image: 'registry.example/web:1',
        command: ['serve', '--port', '8080'],
        env: Array.from({ length: 12 }, (_, i) => ({ name: `KEY_${i}`, value: `value ${i}` })),
        resources: { requests: { cpu: '100m', memory: '128Mi' } },
        readinessProbe: { httpGet: { path: '/ready', port: 8080 }, periodSeconds: 5 },
      },
    ],
    ...(nodeName === undefined ? {} : { nodeName }),
  },
  status: { phase: 'Pending' },
});

const role = { apiGroup: 'rbac.authorization.k8s.io', kind: 'Role', name: 'editor' };
await objects.write([
  {
    type: 'create',
    kind: 'Role',
    object: {
      metadata: { name: 'editor', namespace: 'default' },
      rules: [{ apiGroups: [''], resources: ['pods'], verbs: ['create', 'update'] }],
    },
  },
]);
for (let at = 0; at < users; at += 100) {
  const names = Array.from({ length: 100 }, (_, i) => `user-${at + i}`);
  await objects.write(
    names.map((name) => ({
      type: 'create',
      kind: 'RoleBinding',
      object: {
        metadata: { name, namespace: 'default' },
        roleRef: role,
        subjects: [{ kind: 'User', name }],
      },
    })),
  );
}
await objects.write(
  Array.from({ length: pods }, (_, at) => ({
    type: 'create',
    kind: 'Pod',
    object: podOf(at, 'n1'),
  })),
  {
    compare: [],
    success: [{ type: 'put', key: dutyKey('scheduler'), value: '{"peer":"n1","leaseId":1}' }],
  },
);

const mesh = { member: () => undefined, memberNamed: () => undefined };
const judge = judgeOf(store, createSystemClock(), schedulingDuties(store, objects, mesh));

/** Puts these pods, each compared with what is there. */
function writing(given: readonly Pod[]): Transaction {
  const compare: Compare[] = [];
  const success: Operation[] = [];
  for (const pod of given) {
    const key = storeKey(objectKey('Pod', pod));
    const to = store.view.get(key)?.modRevision ?? 0;
    compare.push({ target: 'mod', key, is: '=', to });
    success.push({ type: 'put', key, value: encodeObject('Pod', pod) });
  }
  return { compare, success };
}

const action = { group: '', resource: 'pods', subresource: '', namespace: 'default' };
const user = { name: 'user-500', groups: ['system:authenticated', 'developers'] };
const running = (at: number): Pod => ({ ...podOf(at, 'n1'), status: { phase: 'Running' } });
const cases: Readonly<Record<string, readonly [Transaction, Behalf | undefined]>> = {
  "a user's new pod": [
    writing([podOf(pods, undefined)]),
    { type: 'user', user, action: { ...action, verb: 'create', name: '' } },
  ],
  "a user's change of a pod": [
    writing([podOf(0, 'n1')]),
    { type: 'user', user, action: { ...action, verb: 'update', name: 'pod-0' } },
  ],
  "a pod's status": [writing([running(0)]), undefined],
  [`${pods} statuses`]: [writing(Array.from({ length: pods }, (_, at) => running(at))), undefined],
};

/** Microseconds of this process that one call takes, whatever else the machine does. */
function costOf(work: () => void): number {
  for (let i = 0; i < 200; i++) work();
  const before = process.cpuUsage();
  let spentUs = 0;
  let done = 0;
  while (spentUs < forMs * 1_000) {
    for (let i = 0; i < 20; i++) work();
    done += 20;
    const { user, system } = process.cpuUsage(before);
    spentUs = user + system;
  }
  return Number((spentUs / done).toFixed(1));
}

const figures: Record<string, { readonly judgeUs: number; readonly applyUs: number }> = {};
for (const [what, [transaction, behalf]] of Object.entries(cases)) {
  const onBehalfOf = behalf && formatBehalf(behalf);
  const proposal = { peer: 'n1', isOwn: false, onBehalfOf, transaction };
  const refusal = judge(proposal);
  if (refusal !== undefined) throw refusal;
  const judgeUs = costOf(() => void judge(proposal));
  const machine = createStateMachine();
  const bytes = encodeCommand({
    type: 'transaction',
    transaction: { compare: [], success: transaction.success },
  });
  let index = 0;
  const applyUs = costOf(() => void machine.apply(++index, bytes));
  figures[what] = { judgeUs, applyUs };
  console.log(`${what}: judged in ${judgeUs} us, read and applied in ${applyUs} us`);
}
console.log(JSON.stringify(figures));
