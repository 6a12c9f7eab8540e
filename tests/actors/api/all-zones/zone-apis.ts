// The real API servers of three zones over in-memory stores and federation links. `shop` is spread, with home paris.

import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { withAllZones } from '../../../../actors/api/all-zones/all-zones-api.ts';
import { withRelayedUsers } from '../../../../actors/api/all-zones/relayed-user.ts';
import { createUserEntrance } from '../../../../actors/api/all-zones/user-connections.ts';
import type { ApiHandler } from '../../../../actors/api/api-server.ts';
import type { ExtraResource } from '../../../../actors/api/extra-resources.ts';
import { zoneHttpAdapter } from '../../../../actors/api/http/zone-http-adapter.ts';
import { json } from '../../../../actors/api/request/api-request.ts';
import { charterKey, ownZoneKey } from '../../../../actors/objects/federation/charter.ts';
import type { Charter } from '../../../../actors/objects/federation/charter.ts';
import { acceptCrossZoneConnections } from '../../../../actors/objects/federation/cross-zone-connection.ts';
import { zones } from '../../../../actors/resources/federation/zone-resource.ts';
import { NAMESPACE_UID } from '../../../../actors/promql/labels.ts';
import type { StoredSeries } from '../../../../actors/promql/leaf.ts';
import { createSystemClock, failed, ok, SkeinError } from '../../../../runtime/index.ts';
import { createTiedZones, type TiedZones } from '../../../mesh/federation/memory-federation.ts';
import { createMemoryStore } from '../../objects/memory-store.ts';
import { MemorySource, series } from '../../promql/memory-source.ts';
import { createFixture, createTestClock, deployment, pod, type Fixture } from '../api-fixture.ts';
import { spreadEvidence } from '../../objects/federation/spread-evidence.ts';

export const ZONES = ['aws', 'office', 'paris'] as const;
export type ZoneName = (typeof ZONES)[number];
export const PODS = '/api/v1/namespaces/shop/pods';
export const DEPLOYMENTS = '/apis/apps/v1/namespaces/shop/deployments';
const RBAC = '/apis/rbac.authorization.k8s.io/v1';

export interface ZoneApi extends Fixture {
  /** The API with requests across zones; `gateway` is the zone's own. */
  readonly across: ApiHandler;
}

export interface ZoneApis extends Record<ZoneName, ZoneApi> {
  readonly links: TiedZones;
  readonly cutOff: (zone: ZoneName) => void;
  readonly writeCharter: (change: (charter: Charter) => Charter) => void;
}

export async function create(zone: Fixture, path: string, object: object): Promise<void> {
  const made = await zone.json('POST', path, object);
  assert.notEqual(made['kind'], 'Status', JSON.stringify(made));
}

export const webPod = (name: string): object => ({
  ...pod(name),
  metadata: { name, labels: { app: 'web' } },
});

/** Binds the administrators of these zones, in a namespace or with '' in the whole zone. */
export const bindZones = (zone: Fixture, namespace: string, of: readonly string[]): Promise<void> =>
  create(
    zone,
    namespace === ''
      ? `${RBAC}/clusterrolebindings`
      : `${RBAC}/namespaces/${namespace}/rolebindings`,
    {
      metadata: { name: `of-${of.join('-')}` },
      roleRef: {
        apiGroup: 'rbac.authorization.k8s.io',
        kind: 'ClusterRole',
        name: 'cluster-admin',
      },
      subjects: of.map((one) => ({ kind: 'Group', name: `zone:${one}:system:masters` })),
    },
  );

/** Each zone has three lines, whose times interleave with those of the other zones. */
const logsOf = (zone: ZoneName): ExtraResource => ({
  plural: 'logs',
  singular: 'log',
  kind: 'LogLine',
  verbs: ['list'],
  isUnlisted: true,
  handler: async ({ query }) => {
    const all = [0, 3, 6]
      .map((at) => at + ZONES.indexOf(zone))
      .map((at) => ({ time: `2026-01-01T00:00:0${at}.000000000Z`, text: `line ${at}` }))
      .filter(({ time }) => time < (query.get('until') ?? '9'));
    const lines = all.slice(-Number(query.get('limit')));
    const origin = { namespace: 'shop', pod: `web-${zone}`, container: 'main', node: 'n1' };
    const until = lines.length < all.length ? lines[0]!.time : undefined;
    const end = { end: true, silent: [], late: [], until };
    const documents = [...lines.map((line) => ({ ...line, ...origin })), end];
    return ok({ stream: Readable.from(documents.map((one) => `${JSON.stringify(one)}\n`)) });
  },
});

async function startZone(
  zone: ZoneName,
  links: TiedZones,
  more: readonly ExtraResource[],
  address: () => string,
): Promise<ZoneApi> {
  const [store, federation, stored] = [createMemoryStore(), links.of(zone), [] as StoredSeries[]];
  const federate = async () => failed(new SkeinError('unsupported', 'not in this test'));
  const clock = createTestClock();
  const known = zones({ store, federation, clock, zone, ownStatus: () => undefined, federate });
  const fixture = await createFixture({
    store,
    roles: true,
    extras: [known, logsOf(zone), ...more],
    series: new MemorySource(stored),
    streams: { logs: async () => ok(Readable.from([`log of ${zone}\n`])) },
  });
  for (const name of ['default', 'shop']) {
    await create(fixture, '/api/v1/namespaces', { metadata: { name } });
    const uid = fixture.options.objects.view.get('Namespace', '', name)!.metadata.uid;
    const labels = { __name__: 'used', namespace: name, [NAMESPACE_UID]: uid };
    const seconds = [fixture.clock.wallMs() / 1_000 - 1];
    stored.push(
      series(
        labels,
        seconds.map((at) => [at, 10 ** ZONES.indexOf(zone)]),
      ),
    );
  }
  await bindZones(fixture, 'shop', ZONES);
  await create(fixture, DEPLOYMENTS, deployment('web'));
  await create(fixture, '/api/v1/nodes', { metadata: { name: `node-of-${zone}` } });
  const spec = { nodeName: 'n1', containers: [{ name: 'main', image: 'none' }] };
  await create(fixture, PODS, { ...webPod(`web-${zone}`), spec });
  // The port is known only once a test has started a server.
  const gateway: ApiHandler = {
    ...fixture.gateway,
    handle: async (asked) =>
      asked.path === '/api' && asked.headers['accept'] === 'application/json'
        ? json({ serverAddressByClientCIDRs: [{ serverAddress: address() }] })
        : fixture.gateway.handle(asked),
  };
  const createHttp = zoneHttpAdapter(createSystemClock(), fixture.log);
  const across = withAllZones(
    withRelayedUsers(gateway, fixture.options),
    fixture.options,
    federation,
    createHttp,
  );
  const entrance = createUserEntrance(federation);
  const services = { service: async () => undefined, describePod: () => undefined };
  acceptCrossZoneConnections(entrance.links, services);
  entrance.open(createHttp(across));
  return { ...fixture, across };
}

/** Each zone has the Deployment `web`, as if mirrored, a pod `web-ZONE` and a node. */
export async function startZoneApis(
  extras: (zone: ZoneName) => readonly ExtraResource[] = () => [],
  addressOf: (zone: ZoneName) => string = () => '',
): Promise<ZoneApis> {
  const links = createTiedZones(ZONES);
  const all = await Promise.all(
    ZONES.map((zone) => startZone(zone, links, extras(zone), () => addressOf(zone))),
  );
  const entry = { cluster: '', membershipKey: '', apiAuthority: '', addresses: [] };
  let charter: Charter = {
    epoch: 1,
    version: 0,
    voters: ZONES,
    zones: Object.fromEntries(ZONES.map((zone) => [zone, entry])),
    namespaces: { shop: { home: 'paris', term: 1 } },
  };
  const writeCharter: ZoneApis['writeCharter'] = (change) => {
    charter = { ...change(charter), version: charter.version + 1 };
    for (const [at, { store }] of all.entries()) {
      const records = { [ownZoneKey]: ZONES[at]!, [charterKey]: JSON.stringify(charter) };
      const success = Object.entries(records).map(
        ([key, value]) => ({ type: 'put', key, value }) as const,
      );
      const evidence = Object.entries(charter.namespaces).map(([namespace, { home }]) =>
        spreadEvidence(namespace, ZONES[at]!, home),
      );
      store.apply({ compare: [], success: [...success, ...evidence] });
    }
  };
  writeCharter((same) => same);
  const cutOff = (zone: ZoneName): void => ZONES.forEach((other) => links.cut(zone, other));
  return { aws: all[0]!, office: all[1]!, paris: all[2]!, links, cutOff, writeCharter };
}
