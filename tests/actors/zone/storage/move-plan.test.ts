// When a volume move stops pods, switches volumes, goes back, and deletes its copy.

import { deepEqual, ok } from 'node:assert/strict';
import {
  moveRecords,
  progressRecords,
  type MoveProgress,
  type VolumeMove,
} from '../../../../actors/objects/storage/volume-moves.ts';
import { PLAN_LIMIT } from '../../../../actors/zone/duties/plan-size.ts';
import { planMove } from '../../../../actors/zone/storage/moves/move-plan.ts';
import { moveHolder } from '../../../../actors/zone/storage/moves/move-objects.ts';
import { createSeededRandom } from '../../../../runtime/index.ts';
import type { TestObject } from '../../../stored-objects.ts';
import { recordsOf, viewOf } from '../../objects/view-of.ts';

const KEY = 'shop/data';
const OWNER = {
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  name: 'db',
  uid: 'db',
  controller: true,
};

const pair = (name: string, volumeName: string): readonly TestObject[] => [
  {
    kind: 'PersistentVolumeClaim',
    object: {
      metadata: { namespace: 'shop', name },
      spec: { volumeName, accessModes: ['ReadWriteOnce'] },
      status: { phase: 'Bound', capacity: { storage: '1Gi' } },
    },
  },
  {
    kind: 'PersistentVolume',
    object: { metadata: { name: volumeName }, spec: { capacity: { storage: '1Gi' } } },
  },
];

const NODE: TestObject = {
  kind: 'Node',
  object: {
    metadata: { name: 'one' },
    status: { conditions: [{ type: 'Ready', status: 'True' }] },
  },
};

interface Situation extends Partial<VolumeMove> {
  readonly phase: VolumeMove['phase'];
  readonly state?: MoveProgress['state'];
  readonly pod?: 'running' | 'ending' | 'waiting' | 'bare';
  readonly fits?: boolean;
  readonly nowMs?: number;
}

/** The next phase, followed by what the step deletes and by the claims that it gives a volume. */
function step({
  state,
  pod = 'running',
  fits = true,
  nowMs = 0,
  ...given
}: Situation): readonly string[] {
  const claims = [{ name: 'data', volume: 'old', className: '' }];
  const move: VolumeMove = {
    id: 'm',
    claims,
    node: 'one',
    sinceMs: 0,
    stopped: { atMs: 0, readyPods: 1 },
    ...given,
  };
  const user = {
    metadata: {
      namespace: 'shop',
      name: 'db-0',
      ownerReferences: pod === 'bare' ? [] : [OWNER],
      ...(pod === 'ending' && { deletionTimestamp: '1970-01-01T00:00:00Z' }),
    },
    spec: {
      ...(pod !== 'waiting' && { nodeName: 'one' }),
      containers: [],
      volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }],
    },
  };
  const holders = (['source', 'target'] as const)
    .map((end) => moveHolder('shop', move, end))
    .map((holder): TestObject => ({
      kind: 'Pod',
      object: { ...holder, spec: { ...holder.spec!, nodeName: 'one' } },
    }));
  const view = viewOf([
    NODE,
    { kind: 'Pod', object: user },
    ...(move.phase === 'starting'
      ? [...pair('data', 'new'), ...pair('data-old-m', 'old')]
      : [...pair('data', 'old'), ...pair('data-new-m', 'new')]),
    ...(['switching', 'starting'].includes(move.phase) ? [] : holders),
  ]);
  const records = recordsOf({
    [moveRecords.at(KEY).key]: move,
    [progressRecords.at(KEY).key]: { id: 'm', state },
  });
  const { writes, also } = planMove(
    {
      view,
      records,
      tryPlacement: ({ pods }) =>
        pods.map((one) => (fits ? { pod: one, node: 'one' } : { pod: one, why: 'no CPU' })),
    },
    KEY,
    { nowMs, random: createSeededRandom(1) },
  );
  const put = also?.success.find((operation) => operation.type === 'put');
  const effects = writes.flatMap(({ type, kind, object }) => {
    const { name = '', deletionTimestamp } = object.metadata ?? {};
    const { volumeName } =
      (object as { readonly spec?: { readonly volumeName?: string } }).spec ?? {};
    if (name.startsWith('skein-move-') || kind === 'PersistentVolume') return [];
    return type === 'delete' || deletionTimestamp !== undefined
      ? `delete ${name}`
      : `${name} gets ${volumeName}`;
  });
  return [((put && moveRecords.parse(put.value)) ?? move).phase, ...effects];
}

describe('a restore of more claims than one transaction can take', () => {
  const names = Array.from({ length: 130 }, (_, index) => `c${index}`);
  const record = moveRecords.at(KEY);

  /** The move after one step, and the names of the objects that the step writes. */
  function wideStep(given: Partial<VolumeMove>, objects: readonly TestObject[]) {
    const move: VolumeMove = {
      id: 'm',
      claims: names.map((name) => ({ name, volume: `old-${name}`, className: 'local' })),
      node: 'one',
      phase: 'copying',
      sinceMs: 0,
      restore: { source: '', usedBytes: 0, renewedMs: 0, isFilled: true },
      ...given,
    };
    const records = recordsOf({ [record.key]: move });
    const { writes, also } = planMove(
      { view: viewOf(objects), records, tryPlacement: () => [] },
      KEY,
      {
        nowMs: 0,
        random: createSeededRandom(1),
      },
    );
    ok(writes.length <= PLAN_LIMIT, `${writes.length} writes`);
    const put = also?.success.find((operation) => operation.type === 'put');
    const next = (put && moveRecords.parse(put.value)) ?? move;
    return { next, written: writes.map(({ object }) => object.metadata?.name) };
  }
  const olds = names.flatMap((name) => pair(name, `old-${name}`));
  const copiesOf = (claims: readonly string[]): readonly TestObject[] =>
    claims.flatMap((name) => pair(`${name}-new-m`, `new-${name}`));

  it('goes on only when all new claims exist, and when all old volumes are marked', () => {
    deepEqual(wideStep({ phase: 'measuring' }, olds).next.phase, 'measuring');
    const rest = wideStep({ phase: 'measuring' }, [...olds, ...copiesOf(names.slice(1))]);
    deepEqual([rest.next.phase, rest.written], ['copying', ['c0-new-m']]);
    deepEqual(wideStep({ phase: 'stopping' }, olds).next.phase, 'stopping');
  });

  it('fails only when all copies are discarded', () => {
    const { next } = wideStep({ isCancelled: true }, [...olds, ...copiesOf(names)]);
    deepEqual(next.phase, 'copying');
    const last = wideStep({ abandonedFor: next.abandonedFor }, [...olds, ...copiesOf(['c0'])]);
    deepEqual([last.next.phase, last.written], ['failed', ['c0-new-m']]);
  });

  it('switches the rest even if it is cancelled, and leaves the marks if it cannot', () => {
    const switched = names.slice(1).flatMap((name) => pair(name, `new-${name}`));
    const objects = [...switched, ...pair('c0', 'old-c0')];
    const going = wideStep({ phase: 'starting', isCancelled: true }, [
      ...objects,
      ...copiesOf(['c0']),
    ]);
    deepEqual([going.next.phase, going.written[0]], ['starting', 'c0']);
    const stuck = wideStep({ phase: 'starting' }, objects);
    deepEqual([stuck.next.phase, stuck.written], ['failed', []]);
  });
});

describe('a volume move', () => {
  it('stops pods only after the copy, and if they would start again', () => {
    deepEqual(step({ phase: 'copying', state: 'copied' }), ['stopping', 'delete db-0']);
    deepEqual(step({ phase: 'copying', state: 'copying' }), ['copying']);
    deepEqual(step({ phase: 'copying', state: 'copied', pod: 'bare' }), ['copying']);
    deepEqual(step({ phase: 'copying', state: 'copied', fits: false }), ['copying']);
  });

  it('switches only when the pods have stopped and the copy is verified', () => {
    deepEqual(step({ phase: 'stopping', state: 'copied' }), ['stopping', 'delete db-0']);
    deepEqual(step({ phase: 'stopping', state: 'copied', pod: 'waiting' }), ['finishing']);
    deepEqual(step({ phase: 'finishing', state: 'copied', pod: 'waiting' }), ['finishing']);
    deepEqual(step({ phase: 'finishing', state: 'verified', pod: 'waiting' }), ['switching']);
  });

  it('keeps the old volume in another claim', () => {
    deepEqual(step({ phase: 'switching', state: 'verified', pod: 'waiting' }), [
      'starting',
      'data gets new',
      'data-old-m gets old',
      'delete data-new-m',
      'delete db-0',
    ]);
  });

  it('goes back after a minute, but never once a pod may have written', () => {
    const late = { phase: 'starting', pod: 'waiting', nowMs: 60_000 } as const;
    deepEqual(step(late).slice(0, 2), ['failed', 'data gets old']);
    deepEqual(step({ ...late, nowMs: 59_000 }), ['starting']);
    deepEqual(step({ ...late, hasWriter: true }), ['starting']);
    deepEqual(step({ ...late, pod: 'running' }), ['starting']);
  });

  it('waits until a pod has a node, even if none was ready before', () => {
    const unready = {
      phase: 'starting',
      stopped: { atMs: 0, hadPods: true, readyPods: 0 },
    } as const;
    deepEqual(step({ ...unready, pod: 'waiting' }), ['starting']);
    deepEqual(step({ ...unready, pod: 'running' }), ['done']);
  });

  it('deletes only its copy when it is cancelled, and cannot be cancelled after the switch', () => {
    deepEqual(step({ phase: 'copying', isCancelled: true }), ['failed', 'delete data-new-m']);
    deepEqual(step({ phase: 'starting', isCancelled: true }), ['starting']);
  });

  it('holds the volume after a cancellation until the pods that it stops have ended, or are overdue', () => {
    const cancelled = { phase: 'stopping', isCancelled: true } as const;
    const ended = ['failed', 'delete data-new-m'];
    deepEqual(step({ ...cancelled, pod: 'ending' }), ['stopping']);
    deepEqual(step({ ...cancelled, pod: 'waiting' }), ended);
    deepEqual(step({ ...cancelled, pod: 'ending', nowMs: 400_000 }), ended);
  });
});
