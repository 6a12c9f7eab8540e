// The custom kinds that other zones define, fetched on demand and cached. They appear in discovery, and are not installed.

import type { StoreView } from '../../../consensus/index.ts';
import { requestFromZone } from '../../../mesh/index.ts';
import { createSingleFlight } from '../../../runtime/index.ts';
import { charterOf, spreadOf } from '../../objects/federation/charter.ts';
import { kindsReport } from '../../objects/federation/optional-kinds.ts';
import { customGroups, type GroupVersion, type ServedResource } from '../discovery/catalog.ts';
import type { ApiOptions } from '../options.ts';
import { customKinds } from './custom-protocol.ts';

/** One command sends many requests, and the next command should see a new definition. */
const CACHE_MS = 1_000;
const RESPONSE_TIMEOUT_MS = 1_000;

/** The custom kinds of a zone. For an unreachable zone, those that it last had. */
export type RemoteKinds = (zone: string) => Promise<readonly ServedResource[]>;

export function createRemoteKinds({
  federation,
  clock,
}: Pick<ApiOptions, 'federation' | 'clock'>): RemoteKinds {
  const cached = new Map<
    string,
    { readonly atMs: number; readonly kinds: readonly ServedResource[] }
  >();
  const fetching = createSingleFlight<readonly ServedResource[]>();
  return async (zone) => {
    const { atMs = -Infinity, kinds: last = [] } = cached.get(zone) ?? {};
    const isReachable =
      federation?.zones().some(({ name, isReachable }) => isReachable && name === zone) === true;
    if (!isReachable || clock.monotonicMs() - atMs < CACHE_MS) return last;
    return fetching(zone, async () => {
      const response = await requestFromZone(federation, clock, {
        zone,
        service: 'custom',
        ask: { type: 'kinds' },
        answer: customKinds,
        withinMs: RESPONSE_TIMEOUT_MS,
      });
      const kinds = response.ok ? response.value : last;
      cached.set(zone, { atMs: clock.monotonicMs(), kinds });
      return kinds;
    });
  };
}

/** The other zones of a namespace with which this zone exchanges custom resources, the home zone first. */
export function forwardingZones(
  records: Pick<StoreView, 'get'>,
  namespace: string,
): readonly string[] {
  const { self = '', home = '', among = [] } = spreadOf(records, namespace) ?? {};
  const isCapable = (zone: string): boolean =>
    kindsReport.read(records, zone, namespace) !== undefined;
  if (!isCapable(self)) return [];
  return [...new Set([home, ...among])].filter((zone) => zone !== self && isCapable(zone));
}

/** Adds the kinds that only other zones of spread namespaces define. */
export async function withRemoteKinds(
  catalog: readonly GroupVersion[],
  records: Pick<StoreView, 'get'>,
  kindsOf: RemoteKinds,
): Promise<readonly GroupVersion[]> {
  const namespaces = Object.keys(charterOf(records)?.namespaces ?? {});
  const zones = new Set(namespaces.flatMap((namespace) => forwardingZones(records, namespace)));
  if (zones.size === 0) return catalog;
  const idOf = ({ plural, group }: ServedResource): string => `${plural}.${group}`;
  const own = new Set(catalog.flatMap(({ resources }) => resources.map(idOf)));
  const remote = (await Promise.all([...zones].map(kindsOf)))
    .flat()
    .filter((kind) => !own.has(idOf(kind)));
  const distinct = new Map(
    remote.toReversed().map((kind) => [`${idOf(kind)}/${kind.version}`, kind]),
  );
  const added = new Map(
    customGroups([...distinct.values()]).map((entry) => [`${entry.group}/${entry.version}`, entry]),
  );
  const merged = catalog.map((entry) => {
    const name = `${entry.group}/${entry.version}`;
    const { resources = [] } = added.get(name) ?? {};
    added.delete(name);
    return { ...entry, resources: [...entry.resources, ...resources] };
  });
  return [...merged, ...added.values()];
}
