// The write guard accepts Skein's own writes from their rightful writers, and rejects any altered form of them.

import assert from 'node:assert/strict';
import type { PersistentVolumeClaim, Pod } from 'kubernetes-types/core/v1.d.ts';
import { disrupted } from '../../../../actors/kinds/pod/disruption.ts';
import { dutyKey } from '../../../../actors/zone/duties/duty.ts';
import {
  allocationKey,
  bindTransaction,
  mirrorTransaction,
} from '../../../../actors/objects/scheduling/allocation.ts';
import { formatBehalf } from '../../../../actors/objects/store/write-origin.ts';
import type { Behalf, UserAction } from '../../../../actors/objects/store/write-origin.ts';
import { recordEvent } from '../../../../actors/objects/event-recording.ts';
import type { KindName } from '../../../../actors/kinds/kinds.ts';
import { staticUid } from '../../../../actors/kinds/pod/mirror-pod.ts';
import { createObjects } from '../../../../actors/objects/store/object-store.ts';
import type { ObjectWrite } from '../../../../actors/objects/objects.ts';
import { localVolume, SELECTED_NODE } from '../../../../actors/objects/storage/volume-claims.ts';
import { podRangeKey } from '../../../../actors/node/containers/node-status/pod-range.ts';
import { replicationDuties } from '../../../../actors/zone/replication/replication-duties.ts';
import { schedulingDuties } from '../../../../actors/zone/scheduling/scheduler-actor.ts';
import type { Operation, Store, Transaction } from '../../../../consensus/index.ts';
import { createMemoryStore } from '../../objects/memory-store.ts';
import { NO_USAGE, testNode } from '../replication/cluster.ts';
import { judgeOf } from './guarded-store.ts';
import { asStored } from '../../../stored-objects.ts';
import { createSimulation } from '../../../runtime/simulator/simulation.ts';

interface Proposed {
  readonly peer: string;
  readonly behalf?: Behalf;
  readonly transaction: Transaction;
}

const pod = (name: string, nodeName?: string): Pod => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, namespace: 'default', uid: `uid-${name}` },
  spec: { containers: [{ name: 'main', image: 'x' }], ...(nodeName && { nodeName }) },
});

const budget = {
  metadata: { name: 'budget', namespace: 'default', uid: 'uid-budget' },
  status: { disruptionsAllowed: 1, currentHealthy: 2, desiredHealthy: 1, expectedPods: 2 },
};

const role = (name: string, verbs: string[], resources: string[]) => ({
  metadata: { name, namespace: 'default', uid: `role-${name}` },
  rules: [{ apiGroups: ['', 'rbac.authorization.k8s.io'], resources, verbs }],
});

const binding = (name: string, user: string) => ({
  metadata: { name, namespace: 'default', uid: `binding-${name}` },
  roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'Role', name },
  subjects: [{ kind: 'User', name: user, apiGroup: 'rbac.authorization.k8s.io' }],
});

const claim: PersistentVolumeClaim = {
  metadata: {
    name: 'data',
    namespace: 'default',
    uid: 'uid-data',
    annotations: { [SELECTED_NODE]: 'n1' },
  },
};

/** As n1 makes it. */
function volumeFor(name: string) {
  const metadata = { ...claim.metadata, name, uid: `uid-${name}` };
  const volume = localVolume({ ...claim, metadata }, 'n1', '/data', 'Delete');
  return { ...volume, metadata: { ...volume.metadata, uid: `volume-${name}` } };
}

/** A zone with nodes n1 and n2, a pod on each, one that waits, and bob, who may edit pods and write roles. */
async function createWorld() {
  const memory = createMemoryStore();
  const objects = createObjects(memory);
  const { clock } = createSimulation(1).peer('leader');
  const put = (key: string, value: string) => ({ type: 'put' as const, key, value });
  const held = JSON.stringify({ 'uid-a': { cpuMillis: 0, memoryBytes: 0, hostPorts: [] } });
  const create = (kind: KindName, object: object): ObjectWrite => ({
    type: 'create',
    kind,
    object,
  });
  await objects.write(
    [
      create('Node', testNode('n1')),
      create('Node', testNode('n2')),
      create('Pod', pod('a', 'n1')),
      create('Pod', pod('b', 'n2')),
      create('Pod', pod('waiting')),
      create('PodDisruptionBudget', budget),
      create('Secret', { metadata: { name: 's', namespace: 'default', uid: 'uid-s' } }),
      create('Role', role('editor', ['create', 'update', 'delete'], ['pods', 'pods/eviction'])),
      create('RoleBinding', binding('editor', 'bob')),
      create('Role', role('roles', ['create', 'update'], ['roles'])),
      create('RoleBinding', binding('roles', 'bob')),
      create('PersistentVolumeClaim', claim),
      create('PersistentVolume', { ...volumeFor('gone'), status: { phase: 'Released' } }),
    ],
    {
      compare: [],
      success: [
        put(allocationKey('n1'), held),
        put(dutyKey('scheduler'), JSON.stringify({ peer: 'n1', leaseId: 1 })),
        put(dutyKey('namespace-collector'), JSON.stringify({ peer: 'n1', leaseId: 3 })),
        put(dutyKey('replica-set'), JSON.stringify({ peer: 'n2', leaseId: 2 })),
      ],
    },
  );
  const mesh = { member: () => undefined, memberNamed: () => undefined };
  const duties = [
    ...replicationDuties(memory, objects, NO_USAGE, () => undefined),
    ...schedulingDuties(memory, objects, mesh),
  ];
  const judge = judgeOf(memory, clock, duties);
  /** The transaction that these writes make. */
  const transactionOf = async (
    writes: readonly ObjectWrite[],
    also?: Pick<Transaction, 'compare' | 'success'>,
  ): Promise<Transaction> => {
    let made: Transaction | undefined;
    const catching: Store = {
      ...memory,
      transact: async (transaction) => {
        made = transaction;
        return memory.transact({ compare: [], success: [] });
      },
    };
    await createObjects(catching).write(writes, also);
    return made!;
  };
  const refusal = ({ peer, behalf, transaction }: Proposed): string | undefined =>
    judge({
      peer,
      isOwn: false,
      onBehalfOf: behalf && formatBehalf(behalf),
      transaction,
    })?.message;
  const found = <K extends KindName>(kind: K, name: string) =>
    objects.view.get(kind, /Node|Volume$/.test(kind) ? '' : 'default', name)!;
  const lockOf = (duty: string) => ({
    target: 'create' as const,
    key: dutyKey(duty),
    is: '=' as const,
    to: memory.view.get(dutyKey(duty))!.createRevision,
  });
  return { memory, objects, transactionOf, refusal, found, lockOf, create };
}

type World = Awaited<ReturnType<typeof createWorld>>;

const bob = (verb: string, resource: string, more: Partial<UserAction> = {}): Behalf => ({
  type: 'user',
  user: { name: 'bob', groups: [] },
  action: { verb, group: '', resource, subresource: '', namespace: 'default', name: '', ...more },
});

/** One valid write of each kind that Skein makes, by writer. */
async function validWrites({ transactionOf, found, lockOf, create, memory, objects }: World) {
  const [node, a, waiting] = [found('Node', 'n1'), found('Pod', 'a'), found('Pod', 'waiting')];
  const running = { ...a, status: { phase: 'Running' as const } };
  const record = memory.view.get(allocationKey('n1'));
  const bound = bindTransaction({ pods: [waiting], node, record, now: '2026-01-01T00:00:00Z' });
  assert.ok(bound.ok);
  const { writes, also } = bound.value;
  const event = recordEvent(objects.view, {
    kind: 'Pod',
    regarding: a,
    type: 'Normal',
    reason: 'Started',
    message: 'runs',
    component: 'skein-containers',
    host: 'n1',
    nowMs: 0,
    uid: 'e',
  });
  const ownPod = pod('own', 'n1');
  const uid = staticUid('own');
  const mirrored = mirrorTransaction(
    asStored({ ...ownPod, metadata: { ...ownPod.metadata, uid } }),
    record,
  );
  const labelled = { ...a, metadata: { ...a.metadata, labels: { a: 'b' } } };
  const marks = { deletionTimestamp: '2026-01-01T00:00:00Z', deletionGracePeriodSeconds: 0 };
  const marked = { ...a, metadata: { ...a.metadata, ...marks } };
  const scheduler = { type: 'duty', duty: 'scheduler' } as const;
  const proposals: Readonly<Record<string, Proposed>> = {
    'its Node': {
      peer: 'n1',
      transaction: await transactionOf([{ type: 'update', kind: 'Node', object: node }]),
    },
    'the status of its pod': {
      peer: 'n1',
      transaction: await transactionOf([{ type: 'update', kind: 'Pod', object: running }]),
    },
    'the end of its pod, with what it held': {
      peer: 'n1',
      transaction: await transactionOf([{ type: 'delete', kind: 'Pod', object: a }], {
        compare: [{ target: 'mod', key: record!.key, is: '=', to: record!.modRevision }],
        success: [{ type: 'delete', key: record!.key }],
      }),
    },
    'that its pod has ended, which somebody keeps': {
      peer: 'n1',
      transaction: await transactionOf([{ type: 'update', kind: 'Pod', object: marked }]),
    },
    'the deletion of what somebody keeps': {
      peer: 'n1',
      behalf: { type: 'duty', duty: 'namespace-collector' },
      transaction: await transactionOf([{ type: 'update', kind: 'Pod', object: marked }], {
        compare: [lockOf('namespace-collector')],
        success: [],
      }),
    },
    'what it runs by a manifest of its own': {
      peer: 'n1',
      transaction: await transactionOf(mirrored.writes, mirrored.also),
    },
    'what happened there': { peer: 'n1', transaction: await transactionOf([event!]) },
    'a volume for a claim that chose it': {
      peer: 'n1',
      transaction: await transactionOf([create('PersistentVolume', volumeFor('data'))]),
    },
    'the end of a volume whose claim has gone': {
      peer: 'n1',
      transaction: await transactionOf([
        {
          type: 'delete',
          kind: 'PersistentVolume',
          object: found('PersistentVolume', 'pvc-uid-gone'),
        },
      ]),
    },
    'a free duty': {
      peer: 'n1',
      transaction: {
        compare: [{ target: 'create', key: dutyKey('endpoints'), is: '=', to: 0 }],
        success: [{ type: 'put', key: dutyKey('endpoints'), value: '{"peer":"n1","leaseId":1}' }],
      },
    },
    'a free range': {
      peer: 'n1',
      transaction: {
        compare: [{ target: 'create', key: podRangeKey('127.64.0.0/24'), is: '=', to: 0 }],
        success: [{ type: 'put', key: podRangeKey('127.64.0.0/24'), value: 'n1' }],
      },
    },
    'a binding': {
      peer: 'n1',
      behalf: scheduler,
      transaction: await transactionOf(writes, {
        ...also,
        compare: [lockOf('scheduler'), ...also.compare],
      }),
    },
    'a pod of a user': {
      peer: 'n1',
      behalf: bob('create', 'pods'),
      transaction: await transactionOf([create('Pod', pod('new'))]),
    },
    'an eviction, counted': {
      peer: 'n1',
      behalf: bob('create', 'pods', { name: 'a', subresource: 'eviction' }),
      transaction: await transactionOf([
        {
          type: 'update',
          kind: 'Pod',
          object: {
            ...disrupted(a, 'EvictionByEvictionAPI', 'Eviction API: evicting', 0),
            metadata: {
              ...a.metadata,
              deletionTimestamp: '2026-01-01T00:00:30Z',
              deletionGracePeriodSeconds: 30,
            },
          },
        },
        {
          type: 'update',
          kind: 'PodDisruptionBudget',
          object: {
            ...found('PodDisruptionBudget', 'budget'),
            status: { ...budget.status, disruptionsAllowed: 0 },
          },
        },
      ]),
    },
    'a change of a user': {
      peer: 'n1',
      behalf: bob('update', 'pods', { name: 'a' }),
      transaction: await transactionOf([{ type: 'update', kind: 'Pod', object: labelled }]),
    },
  };
  return proposals;
}

describe('the write guard on the leader', () => {
  it('lets through what each peer may write', async () => {
    const world = await createWorld();
    for (const [what, proposal] of Object.entries(await validWrites(world))) {
      assert.equal(world.refusal(proposal), undefined, what);
    }
  });

  it('refuses the same writes from another peer, except those that a user requested', async () => {
    const world = await createWorld();
    for (const [what, proposal] of Object.entries(await validWrites(world))) {
      const isOfUser = proposal.behalf?.type === 'user';
      const refusal = world.refusal({ ...proposal, peer: 'n2' });
      assert.equal(refusal === undefined, isOfUser, `${what}: ${refusal}`);
    }
  });

  it('refuses the same writes with extra operations, without their comparisons, or with writes on failure', async () => {
    const world = await createWorld();
    const { transactionOf, found, refusal } = world;
    const secret = await transactionOf([
      { type: 'update', kind: 'Secret', object: found('Secret', 's') },
    ]);
    for (const [what, proposal] of Object.entries(await validWrites(world))) {
      const { transaction } = proposal;
      const changed: Readonly<Record<string, Transaction>> = {
        'with a secret': {
          compare: [...transaction.compare, ...secret.compare],
          success: [...transaction.success, ...secret.success],
        },
        'with a key of nobody': {
          ...transaction,
          success: [...transaction.success, { type: 'put', key: '/skein/x', value: '' }],
        },
        'with a range of keys': {
          ...transaction,
          success: [...transaction.success, { type: 'delete', key: '/a', end: '/z' }],
        },
        'written when it fails': { ...transaction, failure: transaction.success },
      };
      for (const [how, other] of Object.entries(changed)) {
        assert.notEqual(refusal({ ...proposal, transaction: other }), undefined, `${what} ${how}`);
      }
      const leased = transaction.success.map((one) =>
        one.type === 'put' ? { ...one, lease: 7 } : one,
      );
      const isObject = ({ key, type }: Operation): boolean =>
        type === 'put' && key.startsWith('/registry/');
      if (transaction.success.some(isObject)) {
        const ending = { ...proposal, transaction: { ...transaction, success: leased } };
        assert.match(refusal(ending)!, /would be attached to a lease/, what);
      }
      const isOfObjects = transaction.success.some(({ key }) => key.startsWith('/registry/'));
      if (!isOfObjects) continue;
      const uncompared = { ...proposal, transaction: { ...transaction, compare: [] } };
      assert.notEqual(refusal(uncompared), undefined, `${what}, compared with nothing`);
    }
  });

  it('leaves a write that was based on an outdated state to fail its comparisons', async () => {
    const { transactionOf, found, objects, refusal } = await createWorld();
    const secret = found('Secret', 's');
    const transaction = await transactionOf([{ type: 'update', kind: 'Secret', object: secret }]);
    assert.match(refusal({ peer: 'n1', transaction })!, /may not update Secret default\/s/);
    await objects.write([{ type: 'update', kind: 'Secret', object: secret }]);
    assert.equal(refusal({ peer: 'n1', transaction }), undefined);
    // A revision that is still to come may come true.
    const [compare] = transaction.compare;
    const guess = { ...transaction, compare: [{ ...compare!, to: 10_000 } as typeof compare] };
    assert.notEqual(refusal({ peer: 'n1', transaction: guess as Transaction }), undefined);
  });

  it('applies a revoked right at once', async () => {
    const world = await createWorld();
    const proposal = (await validWrites(world))['a pod of a user']!;
    assert.equal(world.refusal(proposal), undefined);
    const object = world.found('RoleBinding', 'editor');
    await world.objects.write([{ type: 'delete', kind: 'RoleBinding', object }]);
    assert.equal(
      world.refusal(proposal),
      'User "bob" cannot create resource "pods" in API group "" in the namespace "default"',
    );
  });

  it("limits a user's write to the authorized request", async () => {
    const { transactionOf, found, refusal, create } = await createWorld();
    const a = found('Pod', 'a');
    const update = (object: Pod) => transactionOf([{ type: 'update', kind: 'Pod', object }]);
    const refused = async (behalf: Behalf, transaction: Promise<Transaction>, why: RegExp) =>
      assert.match(refusal({ peer: 'n1', behalf, transaction: await transaction }) ?? '', why);
    const changed = update({ ...a, status: { phase: 'Failed' } });
    await refused(
      bob('update', 'pods', { name: 'a' }),
      changed,
      /does not permit this write: update Pod/,
    );
    await refused(
      bob('update', 'pods', { name: 'b' }),
      update(a),
      /does not permit this write: update Pod default\/a/,
    );
    await refused(bob('update', 'pods', { namespace: 'other' }), update(a), /cannot update/);
    await refused(
      bob('delete', 'pods', { name: 'a' }),
      update({ ...a, spec: { containers: [] } }),
      /does not permit this write/,
    );
    const reader = create('Role', role('all', ['*'], ['secrets']));
    const group = 'rbac.authorization.k8s.io';
    await refused(
      bob('create', 'roles', { group }),
      transactionOf([reader]),
      /is attempting to grant RBAC permissions not currently held/,
    );
  });

  it("lets a duty's holder write only what the duty declares, and no other peer", async () => {
    const { transactionOf, found, refusal, lockOf } = await createWorld();
    const compare = [lockOf('scheduler')];
    const behalf = { type: 'duty', duty: 'scheduler' } as const;
    const removed = await transactionOf(
      [{ type: 'delete', kind: 'Node', object: found('Node', 'n1') }],
      { compare, success: [] },
    );
    const refused = (given: Partial<Proposed>) =>
      refusal({ peer: 'n1', behalf, transaction: removed, ...given });
    assert.match(refused({})!, /^the duty scheduler is not there to delete Node n1/);
    assert.equal(refused({ peer: 'n2' }), 'this peer does not hold the duty scheduler');
    const other = { type: 'duty', duty: 'replica-set' } as const;
    assert.match(refused({ peer: 'n2', behalf: other })!, /does not compare the lock/);
    assert.match(refused({ behalf: { type: 'duty', duty: 'x' } })!, /does not know the duty x/);
    assert.match(refused({ behalf: { type: 'leader' } })!, /no longer the leader/);
    assert.match(
      refused({ behalf: { type: 'authority' } })!,
      /does not hold the certificate authority/,
    );
  });
});
