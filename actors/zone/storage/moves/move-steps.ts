// What a volume move knows, and the steps that its phases share. Pure.

import type { StoreView } from '../../../../consensus/index.ts';
import { randomUuid } from '../../../../runtime/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { timestamp } from '../../../kinds/meta/meta.ts';
import { prepareCreate } from '../../../kinds/write-preparation.ts';
import { podDeletion } from '../../../objects/containers/pod-deletion.ts';
import { deletionOf, isEnding } from '../../../objects/finalizers.ts';
import type { ObjectView, ObjectWrite } from '../../../objects/objects.ts';
import type { TryPlacement } from '../../../objects/scheduling/trial-placement.ts';
import {
  auxiliaryClaimName,
  holderName,
  MOVING,
  targetNodes,
  type MoveProgress,
  type VolumeMove,
} from '../../../objects/storage/volume-moves.ts';
import type { Moment } from '../../duties/controller.ts';
import { PLAN_LIMIT } from '../../duties/plan-size.ts';
import { withMoveMark, type BoundPair } from './move-objects.ts';
import { pullerName } from './image-puller.ts';

type Pod = Stored<'Pod'>;

/** How long pods have to stop, beyond their grace period, and to become ready. */
export const RESTART_TIMEOUT_MS = 300_000;

export interface MoveSources {
  readonly view: ObjectView;
  readonly records: StoreView;
  readonly tryPlacement: TryPlacement;
}

export interface MoveFacts extends MoveSources, Moment {
  readonly namespace: string;
  readonly move: VolumeMove;
  readonly progress: MoveProgress | undefined;
  readonly users: readonly Pod[];
}

/** The record and the objects after a step. Without a record, the move is forgotten. */
export interface Step {
  readonly move: VolumeMove | undefined;
  readonly writes?: readonly ObjectWrite[];
}

export const isScheduled = ({ spec }: Pod): boolean => (spec?.nodeName ?? '') !== '';

export const holdersOf = ({ view, namespace, move }: MoveFacts): readonly Pod[] =>
  [
    holderName(move, 'source'),
    ...targetNodes(move).map((node) => holderName(move, 'target', node)),
  ].flatMap((name) => view.get('Pod', namespace, name) ?? []);

export const pullerOf = ({ view, namespace, move }: MoveFacts): Pod | undefined =>
  view.get('Pod', namespace, pullerName(move));

/** A claim of the move or its auxiliary one, if that is bound. */
export function pairOf(
  { view, namespace, move }: MoveFacts,
  name: string,
  role?: 'new' | 'old',
): BoundPair | undefined {
  const claim = view.get(
    'PersistentVolumeClaim',
    namespace,
    role ? auxiliaryClaimName(move, name, role) : name,
  );
  const volume = view.get('PersistentVolume', '', claim?.spec?.volumeName ?? '');
  return claim?.status?.phase === 'Bound' && !isEnding(claim) && volume
    ? { claim, volume }
    : undefined;
}

/** For each claim of the move, that claim or its auxiliary one. Undefined unless all are bound. */
export function pairsOf(facts: MoveFacts, role?: 'new' | 'old'): readonly BoundPair[] | undefined {
  const pairs = facts.move.claims.flatMap(({ name }) => pairOf(facts, name, role) ?? []);
  return pairs.length === facts.move.claims.length ? pairs : undefined;
}

/** The move is `meanwhile` until the last writes of the step fit one transaction. The step must omit what is done. */
export const inBatches = (meanwhile: VolumeMove, step: Step): Step =>
  step.writes === undefined || step.writes.length <= PLAN_LIMIT
    ? step
    : { move: meanwhile, writes: step.writes.slice(0, PLAN_LIMIT) };

export const enter = (
  { move, nowMs }: MoveFacts,
  phase: VolumeMove['phase'],
  more?: Partial<VolumeMove>,
): VolumeMove => ({
  ...move,
  phase,
  sinceMs: nowMs,
  problem: undefined,
  ...more,
});

/** A holder has nothing to save, so it is killed at once. Its node still unmounts the volumes before it is gone. */
export function holderDeletions(facts: MoveFacts): readonly ObjectWrite[] {
  const ending = { deletionTimestamp: timestamp(facts.nowMs), deletionGracePeriodSeconds: 0 };
  return [...holdersOf(facts), ...[pullerOf(facts) ?? []].flat()]
    .filter((pod) => !isEnding(pod))
    .map((pod) =>
      isScheduled(pod)
        ? {
            type: 'update',
            kind: 'Pod',
            object: { ...pod, metadata: { ...pod.metadata, ...ending } },
          }
        : podDeletion(pod, facts.nowMs),
    );
}

export const userDeletions = (
  { users, nowMs }: MoveFacts,
  isMeant: (pod: Pod) => boolean,
): readonly ObjectWrite[] =>
  users.filter((pod) => isMeant(pod) && !isEnding(pod)).map((pod) => podDeletion(pod, nowMs));

export const failure = (facts: MoveFacts, why: string): VolumeMove =>
  enter(facts, 'failed', { problem: { why, sinceMs: facts.nowMs } });

export function isStopOverdue({ move, nowMs }: MoveFacts, pods: readonly Pod[]): boolean {
  const graceMs =
    1_000 * Math.max(...pods.map(({ spec }) => spec?.terminationGracePeriodSeconds ?? 0));
  return nowMs - move.sinceMs > graceMs + RESTART_TIMEOUT_MS;
}

/**
 * Before the switch: discards the copies, and lets the pods run on the old volumes. It first waits for the pods that
 * the move is stopping, because their replacements would write beside them.
 */
export function abandon(facts: MoveFacts, why: string): Step {
  const { view, namespace, move, users, nowMs } = facts;
  const stopping = users.filter((pod) => isScheduled(pod) && isEnding(pod));
  if (move.phase === 'stopping' && stopping.length > 0 && !isStopOverdue(facts, stopping))
    return { move };
  const copies = move.claims
    .flatMap(
      ({ name }) =>
        view.get('PersistentVolumeClaim', namespace, auxiliaryClaimName(move, name, 'new')) ?? [],
    )
    .filter((claim) => !isEnding(claim));
  const marked = move.claims
    .flatMap(({ volume }) => view.get('PersistentVolume', '', volume) ?? [])
    .filter(({ metadata }) => metadata.annotations?.[MOVING] !== undefined);
  return inBatches(
    { ...move, abandonedFor: why },
    {
      move: failure(facts, `${why}; the data is where it was`),
      writes: [
        ...holderDeletions(facts),
        ...copies.map((claim) => deletionOf('PersistentVolumeClaim', claim, nowMs)),
        ...marked.map((volume): ObjectWrite => ({
          type: 'update',
          kind: 'PersistentVolume',
          object: withMoveMark(volume, false),
        })),
      ],
    },
  );
}

/** Waits for the problem to end, or just waits if there is none. */
export function wait(facts: MoveFacts, why: string | undefined, timeoutMs: number): Step {
  const { move, nowMs } = facts;
  if (why === undefined) return { move: { ...move, problem: undefined } };
  const { sinceMs = nowMs } = move.problem ?? {};
  return nowMs - sinceMs >= timeoutMs
    ? abandon(facts, why)
    : { move: { ...move, problem: { why, sinceMs } } };
}

export function create(facts: MoveFacts, objects: readonly { readonly kind?: string }[]): Step {
  const writes: ObjectWrite[] = [];
  for (const given of objects) {
    const kind = given.kind === 'Pod' ? 'Pod' : 'PersistentVolumeClaim';
    const prepared = prepareCreate(kind, given, {
      nowMs: facts.nowMs,
      uid: randomUuid(facts.random),
    });
    if (!prepared.ok) return abandon(facts, prepared.message);
    writes.push({ type: 'create', kind, object: prepared.object });
  }
  return { move: facts.move, writes };
}
