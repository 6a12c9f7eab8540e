// The primary zone of a namespace's geo-replicated volumes as an API resource: show it, and move it.

import { z } from 'zod';
import { failed, ok, SkeinError, type Clock, type Result } from '../../../runtime/index.ts';
import type { ExtraResource } from '../../api/extra-resources.ts';
import { charterOf, ownZone } from '../../objects/federation/charter.ts';
import type { Charter, PrimaryRecord } from '../../objects/federation/charter.ts';
import {
  protectionOf,
  takeoverText,
  UNKNOWN_SINCE_MS,
  unreplicatedClaims,
} from '../../objects/federation/writer-status.ts';
import { geoWorkloads, moveObstacle } from '../../objects/federation/writer-workloads.ts';
import {
  automaticFailoverOf,
  primaryIn,
  primaryOf,
  standbysOf,
  withPrimary,
} from '../../objects/federation/primary-record.ts';
import { queryZones } from '../../objects/federation/zone-queries.ts';
import { observeVolumes, inWallTime } from '../../zone/federation/writers/namespace-step.ts';
import { replicatedUntilMs, standbyReport } from '../../zone/federation/writers/takeover-plan.ts';
import type { OpenedParts } from '../peer-parts.ts';
import { apiVersion, refuse, reply, timeText } from '../extra-replies.ts';
import { phaseOf, transition } from '../../objects/federation/move-phases.ts';
import type { MoveEvent, MovePhase } from '../../objects/federation/move-phases.ts';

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
});
type StandbyLag = z.infer<typeof standbyLag>;

/** The age of this zone's snapshots; absent unless each volume has one. */
export async function lagHere(
  deps: Dependencies,
  clock: Clock,
  namespace: string,
): Promise<StandbyLag> {
  const seen = await observeVolumes(deps, clock, namespace);
  const primary = primaryOf(deps.store.view, namespace);
  if (primary === undefined) return {};
  const untilMs = replicatedUntilMs(primary, inWallTime(clock, seen));
  return {
    lagMs: untilMs === undefined ? undefined : clock.wallMs() - untilMs,
    isLagUnknown: untilMs === UNKNOWN_SINCE_MS || undefined,
    problem: standbyReport(primary, seen).problem,
    transferError: [...seen.volumes.values()].find(({ problem }) => problem)?.problem,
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
});

const API_PHASES: Readonly<Record<MovePhase, string>> = {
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
  { to, failover }: z.infer<typeof moveSpec>,
): Result<Charter> {
  const invalid = (why: string): Result<never> => failed(new SkeinError('invalid', why));
  const primary = primaryIn(charter, namespace);
  if (primary === undefined) return failed(new SkeinError('not-found', notReplicated(namespace)));
  const after = (event: MoveEvent): Result<Charter> => {
    const next = transition(primary, event, charter.version + 1);
    return ok(next === primary ? charter : withPrimary(charter, namespace, next));
  };
  if (to === primary.zone) return after({ type: 'cancel' });
  const { zones = Object.keys(charter.zones), leaving = [] } = charter.namespaces[namespace]!;
  const known = zones.filter((zone) => !charter.zones[zone]?.isWitness && !leaving.includes(zone));
  if (!known.includes(to))
    return invalid(`namespace ${namespace} has no zone "${to}": its zones are ${known.join(', ')}`);
  if (failover) {
    return standbysOf(primary).includes(to)
      ? after({ type: 'force', to })
      : invalid(
          `zone ${to} has no snapshots of ${namespace}: the standby is ${primary.standby ?? 'missing'}`,
        );
  }
  if (charter.zones[to]?.isDrained === true)
    return invalid(`zone ${to} is evacuated: first run skein zones open ${to}`);
  return after({ type: 'move', to });
}

export function moveResource(deps: Dependencies, clock: Clock): ExtraResource {
  const { store, objects, federation, charter } = deps;
  const lagIn = async (zone: string, namespace: string): Promise<StandbyLag> => {
    if (zone === ownZone(store.view)) return lagHere(deps, clock, namespace);
    const ask = { query: 'volumes', namespace } as const;
    const { responses } = await queryZones({ federation, clock }, [zone], ask, standbyLag);
    return responses.get(zone) ?? { problem: 'it does not respond' };
  };
  const object = async (namespace: string, primary: PrimaryRecord) => {
    const { zone, claims, move, takeover } = primary;
    const automatic = automaticFailoverOf(primary);
    const standbys = standbysOf(primary).map(async (standby) => {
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
        maxDataLossSeconds: automatic && automatic.maxDataLossMs / 1_000,
        protection: protectionOf(objects.view, store.view, namespace),
        takeover: takeover && {
          type: takeover.type,
          from: takeover.from,
          lostSince: timeText(takeover.lostSinceMs),
          fencedAt: timeText(takeover.fencedMs),
          message: takeoverText(zone, takeover),
        },
        unreplicated: unreplicatedClaims(store.view, namespace),
      },
    };
  };
  const respond = async (namespace: string) => {
    const primary = primaryOf(store.view, namespace);
    return primary
      ? reply(await object(namespace, primary))
      : refuse('not-found', notReplicated(namespace));
  };
  /** Why the move could not finish, as far as this zone can tell in advance. */
  const obstacle = async (
    namespace: string,
    primary: PrimaryRecord,
    { to, failover }: z.infer<typeof moveSpec>,
  ) => {
    if (to === primary.zone) return undefined;
    const isLost = (zone: string): boolean =>
      zone !== ownZone(store.view) &&
      !federation.zones().some(({ name, isReachable }) => name === zone && isReachable);
    if (isLost(to)) return `zone ${to} is unreachable`;
    if (!failover && isLost(primary.zone))
      return `the primary zone ${primary.zone} is unreachable: to take over without it, add --failover`;
    const { lagMs, problem } = failover ? await lagIn(to, namespace) : { lagMs: 0, problem: '' };
    if (lagMs === undefined) return `zone ${to} has no complete snapshots: ${problem}`;
    return moveObstacle(geoWorkloads(objects.view, namespace, primary));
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
        const all = Object.entries(charterOf(store.view)?.namespaces ?? {});
        const items = await Promise.all(
          all.flatMap(([namespace, { writers: primary }]) =>
            primary ? object(namespace, primary) : [],
          ),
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
