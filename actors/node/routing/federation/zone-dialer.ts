// Connects a client of this zone to a pod of another zone: identifies the client, applies its egress rules, and tries
// the nearest zones.

import type { Duplex } from 'node:stream';
import type { StoreView } from '../../../../consensus/index.ts';
import type { FederationLinks } from '../../../../mesh/index.ts';
import type { Clock } from '../../../../runtime/index.ts';
import {
  connectToZone,
  type ClientIdentity,
  type CrossZoneTarget,
} from '../../../objects/federation/cross-zone-connection.ts';
import type { EndpointGroup } from '../../../objects/federation/endpoint-reports.ts';
import { networkOf } from '../../../objects/routing/zone-network.ts';
import { connectTimeoutMs } from '../connect-timeout.ts';
import { partyOfPod } from '../policies/policies-in-view.ts';
import { hasEgressRules, refusalIn, type PolicyView } from '../policies/policy-evaluator.ts';
import type { ConnectionEnd } from '../policies/verdict.ts';
import type { Route } from '../route-table.ts';
import { createFlowTracker } from './datagram-flows.ts';
import type { LocalClient } from './local-clients.ts';
import { identityOfPod, remotePodEnd } from './remote-policies.ts';
import type { RemoteZones, ServingZone } from './remote-zones.ts';

/** How many zones are tried for one connection. */
const ATTEMPTS_LIMIT = 4;
/** For how many Service ports with session affinity the chosen zone is remembered. */
const AFFINITY_ENTRIES_LIMIT = 10_000;

export interface ZoneDialerOptions {
  readonly view: PolicyView;
  readonly records: Pick<StoreView, 'get'>;
  readonly links: Pick<FederationLinks, 'open'>;
  readonly remoteZones: Pick<RemoteZones, 'zones'>;
  readonly clientAt: (address: string) => LocalClient;
  readonly clock: Clock;
}

/** Undefined if no zone accepts the connection. `missed` is called for each zone that was tried in vain. */
export type ZoneDialer = (
  route: Route,
  client: string,
  missed: () => void,
) => Promise<Duplex | undefined>;

/** The groups of endpoints in the zone that the client's egress rules allow; empty if they allow none. */
function allowedGroups(
  { view, records }: ZoneDialerOptions,
  { namespace, port, portName, protocol, remotePod, isVirtual }: Route,
  { report }: ServingZone,
  client: LocalClient,
): readonly number[] | 'all' {
  if (typeof client === 'string') return 'all';
  const from = partyOfPod(view, client);
  if (!hasEgressRules(view, from)) return 'all';
  const network = networkOf(records);
  const allows = (to: ConnectionEnd, at: number | undefined): boolean =>
    at !== undefined && refusalIn(view, { from, to, port: at, protocol }, 'out') === undefined;
  if (report === undefined) return [];
  const portOf = ({ served }: EndpointGroup): number | undefined =>
    remotePod || isVirtual ? port : served.find(({ name }) => name === portName)?.port;
  const named = remotePod && report.pods.find(({ name }) => name === remotePod.name);
  return report.groups
    .filter(({ id }) => remotePod === undefined || id === named?.group)
    .filter((group) => allows(remotePodEnd(view, network, namespace, group), portOf(group)))
    .map(({ id }) => id);
}

/** Undefined if the zone cannot or may not get the connection. */
function targetIn(
  options: ZoneDialerOptions,
  route: Route,
  zone: ServingZone,
  { address, client }: { readonly address: string; readonly client: LocalClient },
): CrossZoneTarget | undefined {
  const { namespace, service, port, protocol, remotePod } = route;
  const groups = allowedGroups(options, route, zone, client);
  if (groups.length === 0 || protocol === 'SCTP') return undefined;
  let identity: ClientIdentity | undefined;
  if (typeof client !== 'string') identity = identityOfPod(options.records, zone.name, client);
  else if (client !== 'external') identity = { type: client };
  return {
    to: 'endpoint',
    namespace,
    service,
    port,
    client: address,
    ...(identity && { identity }),
    protocol,
    ...(remotePod && { pod: remotePod.name }),
    ...(groups !== 'all' && { groups: [...groups] }),
  };
}

export function createZoneDialer(options: ZoneDialerOptions): ZoneDialer {
  const { links, remoteZones, clientAt, clock } = options;
  const trackFlow = createFlowTracker(clock);
  /**
   * Round-trip times vary, so a Service with session affinity stays with the zone that answered last while that zone
   * has pods.
   */
  const lastZones = new Map<string, string>();
  const remember = (key: string, zone: string): void => {
    lastZones.delete(key);
    lastZones.set(key, zone);
    if (lastZones.size > AFFINITY_ENTRIES_LIMIT) lastZones.delete(lastZones.keys().next().value!);
  };
  return async (route, address, missed) => {
    const isLast = ({ name }: ServingZone): number => Number(name === lastZones.get(route.key));
    const candidates = (): readonly ServingZone[] =>
      remoteZones.zones(route, route.remotePod?.zone);
    const zones = candidates().toSorted((a, b) => isLast(b) - isLast(a));
    if (zones.length === 0) return undefined;
    const source = { address, client: clientAt(address) };
    const attempts = zones.flatMap((zone) => {
      const passage = targetIn(options, route, zone, source);
      return passage === undefined ? [] : { zone: zone.name, passage };
    });
    const tried = attempts.slice(0, ATTEMPTS_LIMIT);
    for (const attempt of tried) {
      const request = { ...attempt, withinMs: connectTimeoutMs(attempt === tried.at(-1)) };
      const reached = await connectToZone(links, clock, request);
      if (!reached.ok) {
        missed();
        continue;
      }
      if (route.isSticky) remember(route.key, attempt.zone);
      if (route.protocol !== 'UDP') return reached.value;
      const isServing = (): boolean => candidates().some(({ name }) => name === attempt.zone);
      return trackFlow(route.namespace, reached.value, isServing);
    }
    return undefined;
  };
}
