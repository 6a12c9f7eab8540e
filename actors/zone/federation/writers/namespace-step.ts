// One step of the writers duty for one namespace: observes the volumes, then writes objects, the report and the charter.

import { unchangedKey, type Store } from '../../../../consensus/index.ts';
import type { FederationLinks, Mesh } from '../../../../mesh/index.ts';
import { failed, ok, SkeinError } from '../../../../runtime/index.ts';
import type { ActorSystem, Clock, Logger, Random } from '../../../../runtime/index.ts';
import { PLACEMENT_NAME } from '../../../kinds/skein/placement.ts';
import { sameJson } from '../../../kinds/values/canonical-json.ts';
import {
  charterKey,
  charterOf,
  isPrivate,
  ownZone,
  spreadOf,
} from '../../../objects/federation/charter.ts';
import type { Charter, CharterClient, PrimaryRecord } from '../../../objects/federation/charter.ts';
import { isQuorum } from '../../../objects/federation/quorum.ts';
import { takeoverText, replicationReport } from '../../../objects/federation/writer-status.ts';
import {
  standbysOf,
  withPrimary,
  primaryIn,
  primaryOf,
} from '../../../objects/federation/primary-record.ts';
import { updateRecord } from '../../../objects/federation/zone-records.ts';
import type { Objects, ObjectWrite } from '../../../objects/objects.ts';
import { requestVolumeStatuses } from '../../../objects/storage/geo-protocol.ts';
import { isDroppedStandby, nodeOfGeoVolume } from '../../../objects/storage/geo-volumes.ts';
import { storeKey } from '../../../objects/store/object-keys.ts';
import type { Note } from '../../duties/controller.ts';
import { lockCompare, type DutyLock } from '../../duties/duty.ts';
import { noteWrites } from '../../duties/event-notes.ts';
import { NOT_FENCED } from '../charter/takeover-rule.ts';
import { desiredPrimary, STANDBY_TIMEOUT_MS } from './primary-plan.ts';
import { needsEvidence, nextPrimary } from './takeover-plan.ts';
import type { FenceEvidence, StandbyObservation } from './takeover-plan.ts';
import { geoVolumesOf, nextObjectWrites } from './volume-plan.ts';
import { isNodeReady } from '../../../kinds/core/node-status.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { missingImages } from '../../../objects/images/node-images.ts';
import type { TryPlacement } from '../../../objects/scheduling/trial-placement.ts';
import { usesAnyOf } from '../../../objects/storage/claim-users.ts';
import {
  misplacedClaims,
  missingObjectOf,
  nodesOfVolumes,
  standbyObstacle,
  writerPods,
  type StandbySources,
} from './standby-nodes.ts';
import { zoneReportOf } from './zone-report.ts';
import { phaseOf } from '../../../objects/federation/move-phases.ts';

export const WRITERS_DUTY = 'zone-writers';

const CHECK_INTERVAL_MS = 2_000;
/** While the old writers' leases run out. */
const WATCH_INTERVAL_MS = 1_000;
const MOVE_INTERVAL_MS = 200;
/** A move is cancelled when its writers have been stopped for this long, and no evacuation repeats it for as long. */
const STOP_TIMEOUT_MS = 300_000;
/** The volumes go back if no pod has started this long after a move. Much later, the move is not the cause. */
const START_TIMEOUT_MS = 60_000;
const RETURN_LIMIT_MS = 300_000;

export interface WritersDependencies {
  readonly system: Pick<ActorSystem, 'ask' | 'ref'>;
  readonly mesh: Pick<Mesh, 'memberNamed'>;
  readonly store: Store;
  readonly objects: Objects;
  readonly federation: Pick<FederationLinks, 'zones'>;
  readonly charter: Pick<CharterClient, 'change' | 'askWriterLease'>;
  readonly tryPlacement: TryPlacement;
  /** Default: `STANDBY_TIMEOUT_MS`. */
  readonly standbyTimeoutMs?: number | undefined;
}

interface StepDependencies extends WritersDependencies {
  readonly lock: DutyLock;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
}

/** The wall clock may have been set since a moment, so the moment is dated by the clock's present reading. */
const wallTimeOf = (clock: Clock, monotonicMs: number): number =>
  clock.wallMs() - (clock.monotonicMs() - monotonicMs);

interface VolumeObservation extends Pick<StandbyObservation, 'volumes' | 'present'> {
  readonly askedMonotonicMs: number;
}

export const inWallTime = (
  clock: Clock,
  { volumes, present, askedMonotonicMs }: VolumeObservation,
): StandbyObservation => ({ volumes, present, askedMs: wallTimeOf(clock, askedMonotonicMs) });

/** Asks the nodes of this zone about their volumes of the namespace. */
export async function observeVolumes(
  { system, mesh, objects }: Pick<WritersDependencies, 'system' | 'mesh' | 'objects'>,
  clock: Clock,
  namespace: string,
): Promise<VolumeObservation> {
  const askedMonotonicMs = clock.monotonicMs();
  // A standby that is being deleted may lose its file at any moment, so no takeover may count on it.
  const volumes = geoVolumesOf(objects.view, namespace).filter((one) => !isDroppedStandby(one));
  const ids = new Set(volumes.map(({ metadata }) => metadata.name));
  const nodes = [...new Set(volumes.map((volume) => nodeOfGeoVolume(volume) ?? ''))];
  const statuses = await Promise.all(
    nodes.map((node) => requestVolumeStatuses(system, mesh, node)),
  );
  const isPresent = (volume: Stored<'PersistentVolume'>): boolean =>
    isNodeReady(objects.view.get('Node', '', nodeOfGeoVolume(volume) ?? '') ?? {});
  return {
    askedMonotonicMs,
    present: new Set(volumes.filter(isPresent).map(({ metadata }) => metadata.name)),
    volumes: new Map(
      statuses
        .flat()
        .filter(({ id }) => ids.has(id))
        .map((status) => [status.id, status]),
    ),
  };
}

/** Resolves as soon as a majority of voting zones has no writer lease, or when all have responded. */
function collectFenceEvidence(deps: StepDependencies, charter: Charter, namespace: string) {
  const freeAt: Record<string, number> = {};
  return new Promise<FenceEvidence['freeAt'] | undefined>((resolve) => {
    const asked = charter.voters.map(async (zone) => {
      const response = await deps.charter.askWriterLease(zone, { action: 'inspect', namespace });
      if (response.type === 'free') freeAt[zone] = response.revision;
      if (isQuorum(charter, new Set(Object.keys(freeAt)))) resolve({ ...freeAt });
    });
    void Promise.all(asked).then(() => resolve(undefined));
  });
}

/** Why the workloads could not start in this zone at once; undefined if they could. A light peer pulls no image in advance. */
export function startObstacle(
  { store, objects: { view }, mesh, tryPlacement }: Omit<WritersDependencies, 'charter'>,
  namespace: string,
  primary: PrimaryRecord,
): string | undefined {
  const sources = { view, records: store.view, namespace, tryPlacement };
  const [pulling] = writerPods(sources, primary).flatMap((pod) =>
    nodesOfVolumes(view, primary, pod)
      .filter((name) => mesh.memberNamed(name)?.facts.isLight !== true)
      .flatMap((name) => view.get('Node', '', name) ?? [])
      .flatMap((node) =>
        missingImages(view, store.view, pod, node).map(
          (image) => `${node.metadata.name} does not have the image ${image} yet`,
        ),
      ),
  );
  return standbyObstacle(sources, primary) ?? pulling;
}

const hasStarted = ({ status }: Stored<'Pod'>): boolean =>
  [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])].some(
    ({ containerID }) => containerID !== undefined,
  );

function takeoverNotes(
  { view }: Objects,
  namespace: string,
  primary: PrimaryRecord,
): readonly Note[] {
  const { takeover, zone, statefulSets } = primary;
  const about = [
    ['Placement', PLACEMENT_NAME] as const,
    ...statefulSets.map((name) => ['StatefulSet', name] as const),
  ];
  return about.flatMap(([kind, name]) => {
    const object = view.get(kind, namespace, name);
    if (object === undefined || takeover === undefined) return [];
    const [type, reason] =
      takeover.type === 'move'
        ? (['Normal', 'Moved'] as const)
        : (['Warning', 'FailedOver'] as const);
    return [{ kind, about: object, type, reason, message: takeoverText(zone, takeover) }];
  });
}

const OUTDATED = failed(new SkeinError('conflict', 'the charter has changed meanwhile'));

/** The step resolves with the time until the next one. */
export function createNamespaceStep(
  deps: StepDependencies,
  namespace: string,
): () => Promise<number> {
  const { store, objects, federation, clock, random, log } = deps;
  const { standbyTimeoutMs = STANDBY_TIMEOUT_MS } = deps;
  const records = store.view;
  /** Retained across attempts, so that a slow vote does not raise the bound on the data loss. */
  let evidence: { readonly freeAt: FenceEvidence['freeAt']; readonly atMs: number } | undefined;
  let stopped: { readonly at: number; readonly sinceMs: number } | undefined;
  /** After a move has timed out, no evacuation begins another before this time. */
  let pausedUntilMs: number | undefined;
  let failure = '';
  /** The version of the last takeover after which a pod has started here. */
  let startedAfter: number | undefined;
  let misplacedSinceMs = new Map<string, number>();

  function isStranded(primary: PrimaryRecord | undefined): boolean {
    const { version, fencedMs = 0 } = primary?.takeover ?? {};
    const ageMs = clock.wallMs() - fencedMs;
    if (primary === undefined || version === startedAfter || ageMs > RETURN_LIMIT_MS) return false;
    const { view } = objects;
    if (
      view
        .list('Pod', namespace)
        .filter(usesAnyOf(Object.keys(primary.claims)))
        .some(hasStarted)
    )
      startedAfter = version;
    return (
      version !== startedAfter &&
      ageMs >= START_TIMEOUT_MS &&
      writerPods({ view, namespace }, primary).length > 0
    );
  }

  function overdueClaims(sources: StandbySources, self: string): readonly string[] {
    const primary = primaryOf(records, namespace);
    const nowMs = clock.monotonicMs();
    const names =
      primary === undefined || primary.zone === self ? [] : misplacedClaims(sources, primary);
    misplacedSinceMs = new Map(names.map((name) => [name, misplacedSinceMs.get(name) ?? nowMs]));
    return names.filter((name) => nowMs - misplacedSinceMs.get(name)! >= standbyTimeoutMs);
  }

  const write = async (
    writes: readonly ObjectWrite[],
    report: ReturnType<typeof updateRecord>,
    unchangedKeys: readonly string[] = [],
  ): Promise<boolean> => {
    const compare = [
      lockCompare(deps.lock),
      ...[charterKey, ...unchangedKeys].map((key) => unchangedKey(records, key)),
    ];
    const written = await objects.write(
      writes,
      { compare, success: report },
      { type: 'duty', duty: WRITERS_DUTY },
    );
    if (!written.ok && written.error.code !== 'conflict')
      log.warn('failed to update geo-replicated volumes', {
        namespace,
        why: written.error.message,
      });
    return written.ok;
  };

  /** Proposes the record, unless another zone has changed it since the decision. */
  async function propose(
    known: PrimaryRecord | undefined,
    next: (charter: Charter) => PrimaryRecord | undefined,
  ) {
    const changed = await deps.charter.change((charter) =>
      Object.hasOwn(charter.namespaces, namespace) && sameJson(primaryIn(charter, namespace), known)
        ? ok(withPrimary(charter, namespace, next(charter)))
        : OUTDATED,
    );
    const why = changed.ok ? '' : changed.error.message;
    if (why !== '' && why !== failure)
      log.info('failed to update the primary zone of volumes; retrying', { namespace, why });
    failure = why;
    return changed;
  }

  async function stepAsPrimary(
    charter: Charter,
    known: PrimaryRecord | undefined,
    { volumes }: VolumeObservation,
  ): Promise<void> {
    const monotonicMs = clock.monotonicMs();
    const at = known?.move?.stoppedAt;
    if (at !== stopped?.at) stopped = at === undefined ? undefined : { at, sinceMs: monotonicMs };
    const isLate = stopped !== undefined && monotonicMs - stopped.sinceMs > STOP_TIMEOUT_MS;
    if (isLate) pausedUntilMs = monotonicMs + STOP_TIMEOUT_MS;
    const isPaused = pausedUntilMs !== undefined && monotonicMs < pausedUntilMs;
    const isMoveStuck = isLate || (isPaused && known?.move === undefined);
    const facts = {
      view: objects.view,
      records,
      namespace,
      zones: federation.zones(),
      monotonicMs,
      standbyTimeoutMs,
      isMoveStuck,
      isStranded: isStranded(known),
      volumes,
    };
    const next = desiredPrimary(facts, charter);
    if (!sameJson(next, known)) await propose(known, () => next);
  }

  /** Resolves with whether the old writers may be about to lose their leases. */
  async function stepAsStandby(
    charter: Charter,
    known: PrimaryRecord,
    seen: VolumeObservation,
  ): Promise<boolean> {
    const self = ownZone(records) ?? '';
    // The lost zone's pods run again when it returns, but only if it still has the volumes.
    const isUseless =
      phaseOf(known) !== 'forced' &&
      missingObjectOf({ view: objects.view, records, namespace }, known) !== undefined;
    const isWatching = !isUseless && needsEvidence(known, self, seen);
    if (!isWatching) evidence = undefined;
    else if (evidence === undefined) {
      const freeAt = await collectFenceEvidence(deps, charter, namespace);
      evidence = freeAt && { freeAt, atMs: clock.monotonicMs() };
    }
    const dated = evidence && {
      freeAt: evidence.freeAt,
      fencedMs: Math.ceil(wallTimeOf(clock, evidence.atMs)),
    };
    const observed = inWallTime(clock, seen);
    const isReady = known.move?.to === self && startObstacle(deps, namespace, known) === undefined;
    const next = (base: Charter): PrimaryRecord =>
      nextPrimary(base, known, self, observed, dated, isReady);
    if (next(charter) === known) return isWatching;
    const decided = await propose(known, next);
    const primary = primaryOf(records, namespace);
    if (decided.ok && primary?.zone === self) {
      log[primary.takeover?.type === 'move' ? 'info' : 'warn'](
        takeoverText(self, primary.takeover!),
        { namespace },
      );
      const moment = { nowMs: clock.wallMs(), random };
      await write(
        noteWrites(objects.view, takeoverNotes(objects, namespace, primary), WRITERS_DUTY, moment),
        [],
      );
    }
    // A voter refuses old evidence if it has granted a lease since.
    if (decided.ok || decided.error.details['reason'] === NOT_FENCED) evidence = undefined;
    return true;
  }

  return async () => {
    const seen = await observeVolumes(deps, clock, namespace);
    const charter = charterOf(records);
    const self = ownZone(records);
    if (charter === undefined || self === undefined) return CHECK_INTERVAL_MS;
    const reachable = federation
      .zones()
      .flatMap(({ name, isReachable }) => (isReachable ? name : []));
    const sources = { view: objects.view, records, namespace, tryPlacement: deps.tryPlacement };
    const facts = {
      ...sources,
      volumes: seen.volumes,
      reachable,
      overdue: overdueClaims(sources, self),
    };
    const writes = nextObjectWrites(facts, { nowMs: clock.wallMs(), random });
    const content = spreadOf(records, namespace) && zoneReportOf(facts, seen.present);
    const report = updateRecord(records, replicationReport.key(self, namespace), content);
    // A StatefulSet that is created before the report is stored may have pods already.
    const setKeys = (content?.deletedStatefulSets ?? []).map((name) =>
      storeKey({ kind: 'StatefulSet', namespace, name }),
    );
    if (writes.length + report.length > 0 && (await write(writes, report, setKeys))) return 0;
    if (isPrivate(records, namespace)) return CHECK_INTERVAL_MS;
    const known = primaryIn(charter, namespace);
    if (known === undefined || known.zone === self) await stepAsPrimary(charter, known, seen);
    else if (standbysOf(known).includes(self) && (await stepAsStandby(charter, known, seen)))
      return WATCH_INTERVAL_MS;
    return known?.move?.to === self ? MOVE_INTERVAL_MS : CHECK_INTERVAL_MS;
  };
}
