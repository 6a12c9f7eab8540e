// The duty that gives peers their turns in a rolling upgrade, and the rules for who may write the records of maintenance.

import {
  noWritesAfter,
  watchPrefix,
  type Store,
  type StoreView,
} from '../../../consensus/index.ts';
import type { FederationLinks, Mesh } from '../../../mesh/index.ts';
import type { LoopDefinition } from '../../../runtime/index.ts';
import type { Requester } from '../../kinds/kind-definition.ts';
import {
  hasTurn,
  maintenanceRecords,
  maintenanceTitle,
  openMaintenances,
} from '../../objects/maintenance/maintenance-record.ts';
import { hasEnded, moveRecords } from '../../objects/storage/volume-moves.ts';
import { inNameOf } from '../../objects/store/object-store.ts';
import type {
  ProposedRecord,
  ProposedWrites,
  RecordRule,
} from '../../objects/store/proposed-writes.ts';
import {
  planRecord,
  progressRecord,
  rebootRecord,
  REBOOTS,
  reportOf,
  ROLLOUTS,
  type RolloutPlan,
  type RolloutProgress,
} from '../../objects/upgrade/maintenance.ts';
import { lockCompare, loopWork, type DutyDefinition, type DutyLock } from '../duties/duty.ts';
import { peersPrefix, storedPeers } from '../pki/records.ts';
import { nextProgress, TURN_TIMEOUT_MS, type MaintainedPeer } from './rollout-steps.ts';

const DUTY = 'upgrade-rollout';
const SETTLE_MS = 500;
const RETRY_MS = 2_000;

export interface RolloutSources {
  readonly store: Pick<Store, 'view' | 'status' | 'transact' | 'watch'>;
  readonly mesh: Pick<Mesh, 'self' | 'member' | 'onMember'>;
  readonly federation: Pick<FederationLinks, 'zones'>;
}

export function maintainedPeers(
  { store, mesh }: RolloutSources,
  plan?: RolloutPlan,
): readonly MaintainedPeer[] {
  const { leader, voters } = store.status();
  return storedPeers(store.view)
    .filter(({ endedAtMs }) => endedAtMs === undefined)
    .map(({ peer: id, name }) => {
      const member = mesh.member(id);
      // A peer that has announced its restart still counts as alive in gossip.
      const isAlive = member?.status === 'alive' && member.facts.returnsWithinMs === undefined;
      const role = id === leader ? 'leader' : voters.includes(id) ? 'voter' : 'other';
      return { id, name, isAlive, role, report: plan && reportOf(member, plan) };
    });
}

export function progressOf(
  { store }: Pick<RolloutSources, 'store'>,
  { id, startedAtMs }: RolloutPlan,
): RolloutProgress {
  const stored = progressRecord.read(store.view);
  return stored?.id === id ? stored : { id, batch: [], sinceMs: startedAtMs, width: 0 };
}

/** The zone whose upgrade must be complete before this one begins. */
export function awaitedZone(
  { store, federation }: RolloutSources,
  { id, after }: RolloutPlan,
): string | undefined {
  if (after === undefined || progressRecord.read(store.view)?.id === id) return undefined;
  const earlier = federation.zones().find(({ name }) => name === after.zone);
  return earlier?.report?.upgraded === after.id ? undefined : after.zone;
}

/** The maintenance or the move of a volume that must end before further peers restart. */
export function awaitedWork(records: StoreView): string | undefined {
  const maintenance = openMaintenances(records).find(hasTurn);
  if (maintenance !== undefined) return `the ${maintenanceTitle(maintenance.spec)} goes first`;
  const [claim] = [...moveRecords.list(records)].find(([, move]) => !hasEnded(move)) ?? [];
  return claim && `the move of claim ${claim} goes first`;
}

const rolloutLoop = (sources: RolloutSources, lock: DutyLock): LoopDefinition => ({
  watch: ({ debounce }) => [
    planRecord.watch(sources.store, () => debounce(SETTLE_MS)),
    maintenanceRecords.watch(sources.store, () => debounce(SETTLE_MS)),
    watchPrefix(sources.store, peersPrefix, () => debounce(SETTLE_MS)),
    sources.mesh.onMember((event) => {
      const matters =
        event.type === 'status' ||
        event.keys.includes('upgrade') ||
        event.keys.includes('returnsWithinMs');
      if (matters) debounce(SETTLE_MS);
    }),
  ],
  step: async ({ clock }) => {
    const { store } = sources;
    const plan = planRecord.read(store.view);
    if (plan === undefined) return undefined;
    // A new report of another zone causes no event.
    if (awaitedZone(sources, plan) !== undefined) return RETRY_MS;
    const before = progressOf(sources, plan);
    const wanted = nextProgress(before, maintainedPeers(sources, plan), {
      nowMs: clock.wallMs(),
      holder: plan.holder,
      isOtherWorkWaiting: openMaintenances(store.view).length > 0,
    });
    const isNewBatch = wanted.batch.some((peer) => !before.batch.includes(peer));
    const mustWait = isNewBatch && awaitedWork(store.view) !== undefined;
    if (mustWait && before.batch.length === 0) return RETRY_MS;
    const next = mustWait ? { ...before, batch: [], sinceMs: wanted.sinceMs } : wanted;
    if (next !== before) {
      const { compare, success } = progressRecord.swap(store.view, next);
      const quiet = isNewBatch
        ? [noWritesAfter(maintenanceRecords.prefix, store.view.revision())]
        : [];
      const written = await store.transact(
        { compare: [...compare, ...quiet, lockCompare(lock)], success },
        inNameOf({ type: 'duty', duty: DUTY }),
      );
      if (!written.ok || !written.value.succeeded) return RETRY_MS;
    }
    if (mustWait) return RETRY_MS;
    const isTimed = next.batch.length > 0 && next.stopped === undefined;
    return isTimed
      ? Math.max(RETRY_MS, next.sinceMs + TURN_TIMEOUT_MS - clock.wallMs())
      : undefined;
  },
});

export const rolloutDuty = (sources: RolloutSources): DutyDefinition => ({
  name: DUTY,
  writes: {},
  isForWitnesses: true,
  need: {
    exists: () => planRecord.read(sources.store.view) !== undefined,
    watch: (changed) => planRecord.watch(sources.store, changed),
  },
  spawn: loopWork(DUTY, (lock) => rolloutLoop(sources, lock)),
});

/** A peer reports that its own machine did not reboot, or has to wait. */
function isRebootReport(
  { before, value }: ProposedRecord,
  { behalf, peer }: ProposedWrites,
): boolean {
  const old = before && rebootRecord.decode(before);
  const next = rebootRecord.parse(value ?? '');
  if (behalf !== undefined || !old || !next || old.peer !== peer || next.peer !== peer)
    return false;
  return next.boot === '' || (next.boot === old.boot && next.untilMs === old.untilMs);
}

/** Whoever chooses the executable is root on every machine, so a role for the resource alone is not enough. */
export const maintenanceRules = (
  isAdministrator: (user: Requester) => boolean,
): readonly RecordRule[] => [
  ...(
    [
      [planRecord.key, ROLLOUTS],
      [rebootRecord.key, REBOOTS],
    ] as const
  ).map(([prefix, resource]): RecordRule => ({
    prefix,
    refuse: (record, writes) => {
      const { behalf } = writes;
      const isRequest =
        behalf?.type === 'user' &&
        behalf.action.resource === resource &&
        isAdministrator(behalf.user);
      return isRequest || (resource === REBOOTS && isRebootReport(record, writes))
        ? undefined
        : 'only a cluster administrator may upgrade or reboot machines';
    },
  })),
  {
    prefix: progressRecord.key,
    refuse: (_record, { behalf }) =>
      behalf?.type === 'duty' && behalf.duty === DUTY
        ? undefined
        : `only the duty ${DUTY} gives peers their turns`,
  },
];
