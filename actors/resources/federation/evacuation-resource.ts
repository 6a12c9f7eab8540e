// The evacuation of a zone as an API resource, named like the zone: preview it, start it, and reopen the zone.

import { failed, ok, SkeinError, type Result } from '../../../runtime/index.ts';
import type { ExtraResource } from '../../api/extra-resources.ts';
import { primaryOf } from '../../objects/federation/primary-record.ts';
import type { Subject } from '../../objects/health/finding.ts';
import { charterOf, ownZone } from '../../objects/federation/charter.ts';
import type { Charter, CharterClient, ZoneEntry } from '../../objects/federation/charter.ts';
import { movableWorkloads } from '../../objects/federation/writer-status.ts';
import { freeCapacity } from '../../zone/federation/distribution/free-capacity.ts';
import { lossOf, pinnedTo } from '../../zone/federation/distribution/zone-loss-forecast.ts';
import { stayingPods } from '../../zone/federation/distribution/staying-pods.ts';
import { gatherFacts, type ForecastDependencies } from '../protection/forecast-facts.ts';
import { forecastLoss } from '../protection/loss-forecast.ts';
import { apiVersion, refuse, reply, type BuiltBy } from '../extra-replies.ts';

export interface EvacuationDependencies extends ForecastDependencies {
  readonly charter: Pick<CharterClient, 'change'>;
}

/** The most pods that a response lists. */
const STAYING_LIMIT = 100;

async function evacuationObject(deps: ForecastDependencies, zone: string, entry: ZoneEntry) {
  const { store, objects, federation } = deps;
  const { view } = objects;
  const spread = Object.keys(charterOf(store.view)?.namespaces ?? {});
  const { workloads, keepsQuorum } = forecastLoss(
    await gatherFacts(deps, spread),
    { type: 'zone', name: zone },
    spread,
  );
  const movable = spread.flatMap((namespace) =>
    movableWorkloads(view, store.view, zone, namespace).map(({ kind, name }) => ({
      kind,
      namespace,
      name,
    })),
  );
  const stops = workloads.filter(({ outcome }) => outcome === 'stops');
  const capacity = freeCapacity(view, store.view, federation);
  const loss = lossOf(view, store.view, zone, capacity);
  const staying = zone === ownZone(store.view) ? stayingPods(view, store.view) : undefined;
  return {
    kind: 'Evacuation',
    apiVersion,
    metadata: { name: zone },
    spec: { enabled: entry.isDrained === true },
    status: {
      moves: loss.workloads,
      pinned: pinnedTo(view, store.view, zone),
      volumes: movable.map((one) => ({
        ...one,
        to: primaryOf(store.view, one.namespace)?.standby,
        isAutomatic: workloads.some((other) => isSame(one, other) && other.outcome === 'restarts'),
      })),
      stops: stops.map(({ kind, namespace, name, why, remedy, isMovable }) => ({
        kind,
        namespace,
        name,
        why,
        remedy,
        isMovable,
      })),
      keepsMajority: keepsQuorum,
      missingMillis: loss.missingMillis,
      // Only the evacuated zone itself knows which of its pods would stay.
      ...(staying && { stays: staying.slice(0, STAYING_LIMIT), staying: staying.length }),
      writes: Object.entries(charterOf(store.view)?.namespaces ?? {})
        .filter(([, { home }]) => home === zone)
        .map(([namespace]) => namespace),
    },
  };
}

export type Evacuation = BuiltBy<typeof evacuationObject>;

export function evacuations(deps: EvacuationDependencies): ExtraResource {
  const { store, charter } = deps;
  const respond = async (zone: string) => {
    const entry = charterOf(store.view)?.zones[zone];
    return entry === undefined
      ? refuse('not-found', nobody(zone))
      : reply(await evacuationObject(deps, zone, entry));
  };
  const set = async (zone: string, isDrained: boolean) => {
    const known = charterOf(store.view)?.zones[zone];
    if (known !== undefined && (known.isDrained === true) !== isDrained) {
      const changed = await charter.change((now) => withDrained(now, zone, isDrained));
      if (!changed.ok) return changed;
    }
    return respond(zone);
  };
  return {
    plural: 'evacuations',
    singular: 'evacuation',
    kind: 'Evacuation',
    description:
      'Moves replicas out of the zone `metadata.name`. A get previews the effect, a create starts ' +
      'the evacuation, and a delete reopens the zone.',
    verbs: ['get', 'create', 'delete'],
    handler: ({ verb, name, body }) => {
      if (verb === 'get') return respond(name);
      if (verb === 'delete') return set(name, false);
      const zone = (body['metadata'] as { readonly name?: unknown } | undefined)?.name;
      return typeof zone === 'string'
        ? set(zone, true)
        : refuse('invalid', 'metadata.name must be the name of the zone to evacuate');
    },
  };
}

const isSame = (a: Subject, b: Subject): boolean =>
  a.kind === b.kind && a.namespace === b.namespace && a.name === b.name;

const nobody = (zone: string): string => `no zone is named "${zone}": skein zones lists them`;

/** The last open zone cannot be evacuated, because its replicas would have nowhere to go. */
export function withDrained(charter: Charter, zone: string, isDrained: boolean): Result<Charter> {
  const entry = charter.zones[zone];
  if (entry === undefined) return failed(new SkeinError('not-found', nobody(zone)));
  const { isDrained: _before, ...rest } = entry;
  const zones = { ...charter.zones, [zone]: isDrained ? { ...rest, isDrained } : rest };
  const isOpen = (one: ZoneEntry): boolean => one.isDrained !== true && one.isWitness !== true;
  if (!Object.values(zones).some(isOpen)) {
    const why = `no other zone could run the replicas of ${zone}: open one first, with skein zones open ZONE`;
    return failed(new SkeinError('invalid', why));
  }
  return ok({ ...charter, zones });
}
