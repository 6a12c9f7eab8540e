// The primary zone of a namespace's geo-replicated volumes as an API resource: show it, and move it.

import { z } from 'zod';
import {
  failed,
  failedWith,
  ok,
  SkeinError,
  type Clock,
  type Result,
} from '../../../runtime/index.ts';
import type { ExtraResource } from '../../api/extra-resources.ts';
import { zonesAmong, charterOf, ownZone } from '../../objects/federation/charter.ts';
import type { Charter, PrimaryRecord } from '../../objects/federation/charter.ts';
import {
  failoverTarget,
  protectionOf,
  takeoverText,
  UNKNOWN_SINCE_MS,
  unreplicatedClaims,
} from '../../objects/federation/writer-status.ts';
import { geoWorkloads, moveObstacle } from '../../objects/federation/writer-workloads.ts';
import {
  automaticFailoverOf,
  EMPTY_ACCEPTED,
  lacksData,
  primaryIn,
  primaryOf,
  standbysOf,
  withPrimary,
} from '../../objects/federation/primary-record.ts';
import { queryZones } from '../../objects/federation/zone-queries.ts';
import {
  observeVolumes,
  inWallTime,
  startObstacle,
} from '../../zone/federation/writers/namespace-step.ts';
import {
  lacksSnapshot,
  replicatedUntilMs,
  standbyReport,
} from '../../zone/federation/writers/takeover-plan.ts';
import type { OpenedParts } from '../peer-parts.ts';
import { apiVersion, refuse, reply, timeText, type BuiltBy } from '../extra-replies.ts';
import { phaseOf, transition } from '../../objects/federation/move-phases.ts';
import type { MoveEvent, MovePhase } from '../../objects/federation/move-phases.ts';
import { isPodActive, isPodReady } from '../../kinds/pod/pod-status.ts';
import type { ObjectView } from '../../objects/objects.ts';
import { claimUsers } from '../../objects/storage/claim-users.ts';
import { claimNamesOf } from '../../objects/storage/volume-claims.ts';
import { standbyObstacle, writerPods } from '../../zone/federation/writers/standby-nodes.ts';
import { trialPlacement } from '../../zone/scheduling/trial-placement.ts';

type Dependencies = Pick<
  OpenedParts,
  'system' | 'mesh' | 'store' | 'objects' | 'federation' | 'charter'
>;

const standbyLag = z.object({
  /** An upper bound. If the lag is unknown it reaches back to the Unix epoch, for clients that lack `isLagUnknown`. */
  lagMs: z.number().optional(),
  isLagUnknown: z.literal(true).optional(),
  problem: z.string().optional(),
  /** Why the last transfer of a snapshot failed. */
  transferError: z.string().optional(),
  /** The claims without a snapshot, which `lagMs` leaves out. */
  missing: z.array(z.string()).readonly().optional(),
  /** Why the workloads could not run in the zone. */
  obstacle: z.string().optional(),
  /** What a move to the zone waits for, such as an image. */
  waitsFor: z.string().optional(),
  /** From the primary zone: a workload that is not ready, and why. */
  notReady: z.string().optional(),
});
type StandbyLag = z.infer<typeof standbyLag>;

function notReady(view: ObjectView, namespace: string, primary: PrimaryRecord): string | undefined {
  const users = claimUsers(view, namespace, Object.keys(primary.claims)).filter(isPodActive);
  for (const wanted of writerPods({ view, namespace }, primary)) {
    const pods = users.filter((pod) =>
      claimNamesOf(wanted).every((name) => claimNamesOf(pod).includes(name)),
    );
    if (pods.some(isPodReady)) continue;
    const { metadata, status } = pods[0] ?? wanted;
    const why = status?.conditions?.find((one) => one.status === 'False' && one.message)?.message;
    return `pod ${metadata.name} is not ready${why === undefined ? '' : `: ${why.replace(/\.$/, '')}`}`;
  }
  return undefined;
}

/** The age of this zone's snapshots, and whether the workloads run or could run here. */
export async function lagHere(
  deps: Dependencies,
  clock: Clock,
  namespace: string,
): Promise<StandbyLag> {
  const seen = await observeVolumes(deps, clock, namespace);
  const primary = primaryOf(deps.store.view, namespace);
  if (primary === undefined) return {};
  const { view } = deps.objects;
  if (primary.zone === ownZone(deps.store.view))
    return { notReady: notReady(view, namespace, primary) };
  const claims = Object.entries(primary.claims).filter(([, claim]) => !lacksData(claim));
  const missing = claims.flatMap(([name, claim]) => (lacksSnapshot(claim, seen) ? name : []));
  const copied = {
    ...primary,
    claims: Object.fromEntries(claims.filter(([name]) => !missing.includes(name))),
  };
  const hasNone = missing.length > 0 && missing.length === claims.length;
  const untilMs = hasNone ? undefined : replicatedUntilMs(copied, inWallTime(clock, seen));
  const tryPlacement = trialPlacement(view, deps.store.view);
  return {
    lagMs: untilMs === undefined ? undefined : clock.wallMs() - untilMs,
    isLagUnknown: untilMs === UNKNOWN_SINCE_MS || undefined,
    problem: standbyReport(primary, seen).problem,
    transferError: [...seen.volumes.values()].find(({ problem }) => problem)?.problem,
    missing: missing.length === 0 ? undefined : missing,
    obstacle: standbyObstacle({ view, records: deps.store.view, namespace, tryPlacement }, primary),
    waitsFor: startObstacle({ ...deps, tryPlacement }, namespace, primary),
  };
}

const moveSpec = z.object({
  to: z.string().describe('The next primary zone. The current primary zone cancels a move.'),
  failover: z
    .boolean()
    .default(false)
    .describe(
      'Takes over from the newest snapshots if the primary does not respond. Its machines must be off.',
    ),
  withoutSnapshots: z
    .boolean()
    .optional()
    .describe('With `failover`: takes over even if the zone has no snapshot at all.'),
  acceptEmpty: z
    .array(z.string())
    .optional()
    .describe(
      'Claims that had no snapshot at a failover, and that start empty. `to` must be the primary zone.',
    ),
});
export type MoveRequest = z.input<typeof moveSpec>;

const API_PHASES: Readonly<Record<MovePhase, 'Replicating' | 'CatchingUp' | 'Stopping'>> = {
  replicating: 'Replicating',
  'catching-up': 'CatchingUp',
  'writers-stopped': 'Stopping',
  forced: 'Stopping',
};

const notReplicated = (namespace: string): string =>
  `namespace "${namespace}" has no replicated volumes: it must be spread, and have a bound claim of the class geo-replicated`;

/** The charter in which the move has begun, or is cancelled. */
export function withMove(
  charter: Charter,
  namespace: string,
  { to, failover, acceptEmpty = [] }: z.infer<typeof moveSpec>,
): Result<Charter> {
  const invalid = (why: string): Result<never> => failedWith('invalid', why);
  const primary = primaryIn(charter, namespace);
  if (primary === undefined) return failed(new SkeinError('not-found', notReplicated(namespace)));
  const after = (event: MoveEvent): Result<Charter> => {
    const next = transition(primary, event, charter.version + 1);
    return ok(next === primary ? charter : withPrimary(charter, namespace, next));
  };
  if (acceptEmpty.length > 0) {
    const waiting = Object.keys(primary.claims).filter((name) => lacksData(primary.claims[name]));
    const stranger = acceptEmpty.find((name) => !waiting.includes(name));
    if (stranger !== undefined)
      return invalid(
        `the claim "${stranger}" does not wait for an empty volume; these do: ${waiting.join(', ') || 'none'}`,
      );
    if (to !== primary.zone) return invalid(`spec.to must be the primary zone ${primary.zone}`);
    const accepted = acceptEmpty.map((name) => {
      const claim = primary.claims[name]!;
      return [
        name,
        { ...claim, promoted: { ...claim.promoted!, snapshot: EMPTY_ACCEPTED } },
      ] as const;
    });
    return ok(
      withPrimary(charter, namespace, {
        ...primary,
        claims: { ...primary.claims, ...Object.fromEntries(accepted) },
      }),
    );
  }
  if (to === primary.zone) return after({ type: 'cancel' });
  const shared = charter.namespaces[namespace]!;
  const known = zonesAmong(charter, shared).filter((zone) => !shared.leaving?.includes(zone));
  if (!known.includes(to))
    return invalid(`namespace ${namespace} has no zone "${to}": its zones are ${known.join(', ')}`);
  if (failover) return after({ type: 'force', to });
  if (charter.zones[to]?.isDrained === true)
    return invalid(`zone ${to} is evacuated: first run skein zones open ${to}`);
  return after({ type: 'move', to });
}

async function moveObject(
  { store, objects }: Dependencies,
  namespace: string,
  primary: PrimaryRecord,
  lagIn: (zone: string, namespace: string) => Promise<StandbyLag>,
) {
  const { zone, claims, move, takeover } = primary;
  const automatic = automaticFailoverOf(primary);
  const target = failoverTarget(store.view, namespace, primary);
  const ofPrimary = move === undefined ? lagIn(zone, namespace) : undefined;
  const standbys = [
    ...new Set([...standbysOf(primary), ...(target === undefined ? [] : [target])]),
  ].map(async (standby) => {
    const { lagMs, ...details } = await lagIn(standby, namespace);
    return {
      zone: standby,
      lagSeconds: lagMs === undefined ? undefined : Math.ceil(lagMs / 1_000),
      ...details,
    };
  });
  return {
    kind: 'Move',
    apiVersion,
    metadata: { name: namespace },
    spec: { to: move?.to ?? zone, failover: phaseOf(primary) === 'forced' },
    status: {
      primary: zone,
      phase: API_PHASES[phaseOf(primary)],
      claims: Object.keys(claims),
      standbys: await Promise.all(standbys),
      notReady: (await ofPrimary)?.notReady,
      withoutData: Object.keys(claims).filter((name) => lacksData(claims[name])),
      maxDataLossSeconds: automatic && automatic.maxDataLossMs / 1_000,
      protection: protectionOf(objects.view, store.view, namespace),
      takeover: takeover && {
        type: takeover.type,
        from: takeover.from,
        isLossless: takeover.lostSinceMs === undefined,
        lostSince: timeText(takeover.lostSinceMs),
        fencedAt: timeText(takeover.fencedMs),
        message: takeoverText(zone, takeover),
      },
      unreplicated: unreplicatedClaims(store.view, namespace),
    },
  };
}

export type Move = BuiltBy<typeof moveObject>;

export function moveResource(deps: Dependencies, clock: Clock): ExtraResource {
  const { store, objects, federation, charter } = deps;
  const lagIn = async (zone: string, namespace: string): Promise<StandbyLag> => {
    if (zone === ownZone(store.view)) return lagHere(deps, clock, namespace);
    const ask = { query: 'volumes', namespace } as const;
    const { responses } = await queryZones({ federation, clock }, [zone], ask, standbyLag);
    return responses.get(zone) ?? { problem: 'it does not respond' };
  };
  const respond = async (namespace: string) => {
    const primary = primaryOf(store.view, namespace);
    return primary
      ? reply(await moveObject(deps, namespace, primary, lagIn))
      : refuse('not-found', notReplicated(namespace));
  };
  /** Why the move could not finish, as far as this zone can tell in advance. */
  const obstacle = async (
    namespace: string,
    primary: PrimaryRecord,
    { to, failover, withoutSnapshots }: z.infer<typeof moveSpec>,
  ) => {
    if (to === primary.zone) return undefined;
    const isLost = (zone: string): boolean =>
      zone !== ownZone(store.view) &&
      !federation.zones().some(({ name, isReachable }) => name === zone && isReachable);
    if (isLost(to)) return `zone ${to} is unreachable`;
    if (!failover && isLost(primary.zone))
      return `the primary zone ${primary.zone} is unreachable: to take over without it, add --failover`;
    const { lagMs, problem, obstacle: cannotRun } = await lagIn(to, namespace);
    // Once the primary is lost, an obstacle in the target can be removed after the takeover too.
    if (!failover)
      return (
        moveObstacle(geoWorkloads(objects.view, namespace, primary)) ??
        (cannotRun && `zone ${to} is not ready: ${cannotRun}`)
      );
    if (lagMs !== undefined || withoutSnapshots === true) return undefined;
    const target = failoverTarget(store.view, namespace, primary);
    if (!standbysOf(primary).includes(to))
      return `zone ${to} has no snapshots of ${namespace}: the standby is ${target ?? 'missing'}`;
    return `zone ${to} has no complete snapshots: ${problem}. If ${primary.zone} will not return, run skein zones lost ${primary.zone}`;
  };
  const start = async (namespace: string, spec: z.infer<typeof moveSpec>) => {
    const known = charterOf(store.view);
    const primary = primaryOf(store.view, namespace);
    if (known === undefined || primary === undefined) return respond(namespace);
    const checked = withMove(known, namespace, spec);
    if (!checked.ok) return checked;
    const why = await obstacle(namespace, primary, spec);
    if (why !== undefined) return refuse('invalid', `cannot move ${namespace}: ${why}`);
    const changed = await charter.change((now) => withMove(now, namespace, spec));
    return changed.ok ? respond(namespace) : changed;
  };
  return {
    plural: 'moves',
    singular: 'move',
    kind: 'Move',
    description:
      'The geo-replicated volumes of the namespace `metadata.name`. A get shows their primary zone, the lag of ' +
      'their standby and the last takeover. A create begins to move them, with the workloads that use them.',
    spec: moveSpec,
    verbs: ['get', 'list', 'create'],
    handler: async ({ verb, name, body }) => {
      if (verb === 'get') return respond(name);
      if (verb === 'list') {
        const all = Object.keys(charterOf(store.view)?.namespaces ?? {});
        const items = await Promise.all(
          all.flatMap((namespace) => {
            const primary = primaryOf(store.view, namespace);
            return primary ? moveObject(deps, namespace, primary, lagIn) : [];
          }),
        );
        return reply({ kind: 'MoveList', apiVersion, metadata: {}, items });
      }
      const given = z
        .object({ metadata: z.object({ name: z.string() }), spec: moveSpec })
        .safeParse(body);
      return given.success
        ? start(given.data.metadata.name, given.data.spec)
        : refuse(
            'invalid',
            'metadata.name must name a namespace, spec.to a zone, and spec.failover must be true or false',
          );
    },
  };
}
