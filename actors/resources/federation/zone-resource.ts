// Zones as API resources: this peer's view of each zone, and federating this zone with others.

import { withoutWildcards } from '../../../mesh/index.ts';
import type { FederationLinks, ZoneObservation } from '../../../mesh/index.ts';
import type { Clock, Result } from '../../../runtime/index.ts';
import type { Store } from '../../../consensus/index.ts';
import type { ExtraColumn, ExtraResource } from '../../api/extra-resources.ts';
import { charterOf, ownZone, type Charter } from '../../objects/federation/charter.ts';
import { describeOldZone } from '../../objects/federation/old-zones.ts';
import { serverNameOf } from '../../objects/federation/server-names.ts';
import { failoverStatesOf, type FailoverState } from '../../objects/federation/zone-records.ts';
import { isRemoved } from '../../zone/federation/distribution/zone-outages.ts';
import { apiVersion, refuse, reply, timeText, type BuiltBy } from '../extra-replies.ts';

export interface FederationRequest {
  readonly address: string;
  readonly token: string;
  /** Default: the name in the token. */
  readonly name?: string | undefined;
}

export interface ZoneResourceDependencies {
  readonly store: Pick<Store, 'view'>;
  readonly federation: Pick<FederationLinks, 'zones'>;
  readonly clock: Clock;
  /** The name of this zone while it has no charter. */
  readonly zone: string;
  /** The status that this zone publishes to others. */
  readonly ownStatus: () => ZoneObservation['report'];
  /** Returns the names of the other zones. */
  readonly federate: (request: FederationRequest) => Promise<Result<readonly string[]>>;
}

type ZoneState = 'here' | 'open' | 'silent' | 'returning' | 'drained';

const text = (part: 'spec' | 'status', key: string): ExtraColumn['cell'] => {
  return (object) => {
    const value = (object[part] as Record<string, unknown> | undefined)?.[key];
    return typeof value === 'string' || typeof value === 'number' ? String(value) : '';
  };
};

export function zones(deps: ZoneResourceDependencies): ExtraResource {
  const list = (): readonly { readonly metadata: { readonly name: string } }[] => {
    const { view } = deps.store;
    const self = ownZone(view) ?? deps.zone;
    const charter = charterOf(view);
    const standings = failoverStatesOf(view);
    const observations = new Map(
      deps.federation.zones().map((observation) => [observation.name, observation]),
    );
    const names = Object.keys(charter?.zones ?? { [self]: undefined }).sort();
    const wasRemoved = isRemoved(view, deps.federation.zones());
    return names.map((name) => {
      const zone = zoneObject(
        deps,
        name,
        name === self,
        charter,
        observations.get(name),
        standings.get(name),
      );
      return wasRemoved ? { ...zone, status: { ...zone.status, ownZoneRemoved: true } } : zone;
    });
  };
  return {
    plural: 'zones',
    singular: 'zone',
    kind: 'Zone',
    description:
      'The zones of the federation as this peer sees them: state, peers, free capacity, price, and ' +
      'the namespaces whose home zone each is.',
    verbs: ['get', 'list'],
    columns: [
      { name: 'Name', type: 'string', cell: (o) => (o['metadata'] as { name: string }).name },
      { name: 'State', type: 'string', cell: text('status', 'state') },
      { name: 'Peers', type: 'string', cell: text('status', 'peers') },
      { name: 'Price', type: 'string', cell: text('status', 'price') },
    ],
    handler: ({ verb, name }) => {
      if (verb === 'list') {
        return reply({ kind: 'ZoneList', apiVersion, metadata: {}, items: list() });
      }
      const found = list().find(({ metadata }) => metadata.name === name);
      return found === undefined
        ? refuse('not-found', `no zone is named "${name}": skein zones lists them`)
        : reply(found);
    },
  };
}

function zoneObject(
  { clock, ownStatus }: ZoneResourceDependencies,
  name: string,
  isHere: boolean,
  charter: Charter | undefined,
  observation: ZoneObservation | undefined,
  failover: FailoverState | undefined,
) {
  const entry = charter?.zones[name];
  const status = isHere ? ownStatus() : observation?.report;
  const quietMs =
    observation && !observation.isReachable ? clock.monotonicMs() - observation.sinceMs : undefined;
  const state = (): ZoneState => {
    if (entry?.isDrained === true) return 'drained';
    if (isHere) return 'here';
    return observation?.isReachable === true
      ? failover?.state === 'returning'
        ? 'returning'
        : 'open'
      : 'silent';
  };
  const homes = Object.entries(charter?.namespaces ?? {}).filter(([, { home }]) => home === name);
  return {
    kind: 'Zone',
    apiVersion,
    metadata: { name },
    spec: {
      cluster: entry?.cluster,
      addresses: withoutWildcards(entry?.addresses ?? []),
      // With these fields, clients can reach the zone's API through any peer and verify its certificate.
      ...(entry !== undefined &&
        !isHere && { serverName: serverNameOf(name), apiAuthority: entry.apiAuthority }),
      ...(entry?.isWitness === true && { witness: true }),
    },
    status: {
      state: state(),
      ...(quietMs !== undefined && {
        silentSince: timeText(Math.round(clock.wallMs() - quietMs)),
      }),
      ...(status !== undefined && {
        peers: `${status.alivePeers}/${status.peers}`,
        freeCpuMillis: status.freeCpuMillis,
        price: status.price,
        spending: status.spending,
        writable: status.hasQuorum,
        formatLevel: status.level,
        ...(status.endpoints !== undefined && { publicEndpoints: status.endpoints }),
      }),
      ...(observation?.isTooOld === true && { refusal: describeOldZone(name) }),
      votes: charter?.voters.includes(name) ?? true,
      homeOf: homes.map(([namespace]) => namespace).sort(),
      ...(observation?.roundTripMs !== undefined && {
        roundTripMs: Math.round(observation.roundTripMs),
      }),
    },
  };
}

export type ZoneObject = BuiltBy<typeof zoneObject> & {
  /** The zone that responds is no longer a member of the federation. */
  readonly status: { readonly ownZoneRemoved?: true };
};

const zoneTieObject = (zones: readonly string[]) => ({
  kind: 'ZoneTie',
  apiVersion,
  metadata: {},
  status: { zones },
});

export type ZoneTie = BuiltBy<typeof zoneTieObject>;

/** Federates this zone with the zone of another peer. */
export const zoneFederations = ({
  federate,
}: Pick<ZoneResourceDependencies, 'federate'>): ExtraResource => ({
  plural: 'zoneties',
  singular: 'zonetie',
  kind: 'ZoneTie',
  description:
    'Federates this zone with another. `spec.address` is a peer of the other zone, `spec.token` ' +
    "is a token from it, and the optional `spec.name` is this zone's name in the federation.",
  verbs: ['create'],
  handler: async ({ body }) => {
    const { address, token, name } = (body['spec'] ?? {}) as Record<string, unknown>;
    if (typeof address !== 'string' || typeof token !== 'string') {
      return refuse(
        'invalid',
        'spec.address and spec.token are required: the address of a peer in the other zone, and a token from it',
      );
    }
    if (name !== undefined && typeof name !== 'string') {
      return refuse(
        'invalid',
        'spec.name must be a string: the name of this zone in the federation',
      );
    }
    const federated = await federate({ address, token, name });
    if (!federated.ok) return federated;
    return reply(zoneTieObject(federated.value));
  },
});
