// A Service without local pods is served by another zone, which is used for nothing else.

import assert from 'node:assert/strict';
import type { Duplex } from 'node:stream';
import { text } from 'node:stream/consumers';
import { createBalancer } from '../../../../../actors/node/routing/balancer.ts';
import { remoteConnectionHandlers } from '../../../../../actors/node/routing/federation/remote-connections.ts';
import { createRemoteZones } from '../../../../../actors/node/routing/federation/remote-zones.ts';
import { createZoneDialer } from '../../../../../actors/node/routing/federation/zone-dialer.ts';
import { createForwarder } from '../../../../../actors/node/routing/forwarder.ts';
import { routesOf } from '../../../../../actors/node/routing/route-table.ts';
import type { KindName, KubernetesObject } from '../../../../../actors/kinds/kinds.ts';
import { slicesOfService } from '../../../../../actors/objects/routing/service-slices.ts';
import { objectKey, storeKey } from '../../../../../actors/objects/store/object-keys.ts';
import { createObjects } from '../../../../../actors/objects/store/object-store.ts';
import { charterKey, ownZoneKey } from '../../../../../actors/objects/federation/charter.ts';
import type { Charter } from '../../../../../actors/objects/federation/charter.ts';
import { acceptCrossZoneConnections } from '../../../../../actors/objects/federation/cross-zone-connection.ts';
import { countsKey } from '../../../../../actors/objects/federation/zone-records.ts';
import type { FederationLinks } from '../../../../../mesh/index.ts';
import { failed, ok, SkeinError } from '../../../../../runtime/index.ts';
import { connectedPair } from '../../../../mesh/federation/connected-pair.ts';
import { createTiedZones } from '../../../../mesh/federation/memory-federation.ts';
import { createMemoryStore } from '../../../objects/memory-store.ts';
import { createSimulation } from '../../../../runtime/simulator/simulation.ts';

const names = ['aws', 'office', 'paris'];
const entry = { cluster: '', membershipKey: '', apiAuthority: '', addresses: [] };
const charter: Charter = {
  epoch: 1,
  version: 1,
  voters: ['paris'],
  zones: Object.fromEntries(names.map((name) => [name, entry])),
  namespaces: {
    shop: { home: 'paris', term: 1 },
    attic: { home: 'paris', term: 1, zones: ['aws', 'paris'] },
  },
};

/** A zone whose pods answer with their name. `serving` says which pods each Service has, as NAMESPACE/NAME. */
function zone(
  self: string,
  ties: FederationLinks,
  serving: Readonly<Record<string, readonly string[]>>,
  over: object = {},
) {
  const store = createMemoryStore();
  const put = (key: string, value: string): void =>
    void store.apply({ compare: [], success: [{ type: 'put', key, value }] });
  const write = (kind: KindName, object: KubernetesObject & Record<string, unknown>): void =>
    put(storeKey(objectKey(kind, object)), JSON.stringify(object));
  put(ownZoneKey, self);
  put(charterKey, JSON.stringify(charter));
  const { view } = createObjects(store);
  const { clock, random } = createSimulation(1).peer(self);
  const dead = new Set<string>();
  for (const [key, pods] of Object.entries(serving)) {
    const [namespace, name] = key.split('/') as [string, string];
    const ports = [{ name: 'http', port: 80 }];
    write('Service', {
      metadata: { name, namespace },
      spec: { clusterIP: '10.96.1.1', ports, ...over },
    });
    write('EndpointSlice', {
      addressType: 'IPv4',
      metadata: { name, namespace, labels: { 'kubernetes.io/service-name': name } },
      ports: [{ name: 'http', port: 8080 }],
      endpoints: pods.map((uid) => ({
        addresses: ['10.1.1.1'],
        nodeName: 'n',
        targetRef: { uid },
      })),
    });
    for (const uid of pods) write('Pod', { metadata: { name: uid, namespace, uid } });
  }
  const streams = {
    connect: async ({ uid }: { readonly uid: string }, port: number) => {
      if (dead.has(uid)) return failed(new SkeinError('unavailable', 'no such pod'));
      const [near, far] = connectedPair();
      far.on('data', (said: Buffer) => far.end(`${uid}:${port} heard ${said.toString()}`));
      return ok<Duplex>(near);
    },
  };
  const mesh = { member: () => undefined, memberNamed: () => undefined };
  const dial = () => Promise.resolve(failed(new SkeinError('unavailable', 'not here')));
  const shared = { records: store.view, view, clock };
  const dialers = { streams, dial, dialDatagrams: dial };
  const handlers = remoteConnectionHandlers({ ...shared, ...dialers, node: 'n', mesh, random });
  acceptCrossZoneConnections(ties, handlers);
  const remoteZones = createRemoteZones(store, ties);
  const dialZone = createZoneDialer({
    ...shared,
    links: ties,
    remoteZones,
    clientAt: () => 'host',
  });
  const forwarder = createForwarder({ ...dialers, dialZone }, createBalancer(), clock);
  const outlook = { node: 'n', isReachable: () => true, isDoubted: () => false };
  const routeTo = (key: string) => {
    const [namespace, name] = key.split('/') as [string, string];
    const service = view.get('Service', namespace, name)!;
    return routesOf(service, slicesOfService(view, namespace, name), outlook)[0]!;
  };
  return {
    dead,
    /** Informs this zone of how many pods serve in another. */
    hear: (from: string, key: string, ready: number, draining?: number): void => {
      const [namespace, name] = key.split('/') as [string, string];
      const counts = {
        generation: 1,
        replicas: ready,
        updated: ready,
        ready,
        available: ready,
        draining,
      };
      put(countsKey(from, { resource: 'services', namespace, name }), JSON.stringify(counts));
    },
    zonesFor: (key: string) =>
      remoteZones.zones(routeTo(key)).map(({ name, pods }) => ({ name, pods })),
    /** What a client receives when it sends `hello` to a Service's proxy listener. */
    ask: async (key: string): Promise<string> => {
      const [client, front] = connectedPair();
      client.write('hello');
      void forwarder.accept(routeTo(key), front, '10.244.0.7');
      return text(client).catch(() => '');
    },
  };
}

describe('a Service without a pod here', () => {
  const key = 'shop/web';

  it('is served by a terminating pod of another zone only while no zone has a ready one', async () => {
    const tied = createTiedZones(names);
    const office = zone('office', tied.of('office'), { [key]: [] });
    zone('paris', tied.of('paris'), { [key]: ['in-paris'] });
    office.hear('paris', key, 0, 1);
    assert.match(await office.ask(key), /^in-paris/);
    office.hear('aws', key, 1);
    assert.deepEqual(office.zonesFor(key), [{ name: 'aws', pods: 1 }]);
  });

  it('is served by the nearest reachable zone that has pods, and by local pods once there are any', async () => {
    const tied = createTiedZones(names);
    const far: FederationLinks = {
      ...tied.of('office'),
      zones: () =>
        tied
          .of('office')
          .zones()
          .map((sight) => ({ ...sight, roundTripMs: sight.name === 'aws' ? 90 : 20 })),
    };
    const office = zone('office', far, { [key]: [] });
    zone('paris', tied.of('paris'), { [key]: ['in-paris'] });
    zone('aws', tied.of('aws'), { [key]: ['in-aws'] });
    assert.equal(await office.ask(key), '');
    office.hear('aws', key, 1);
    assert.equal(await office.ask(key), 'in-aws:8080 heard hello');
    office.hear('paris', key, 2);
    assert.equal(await office.ask(key), 'in-paris:8080 heard hello');
    assert.deepEqual(office.zonesFor(key), [
      { name: 'paris', pods: 2 },
      { name: 'aws', pods: 1 },
    ]);
    tied.cut('office', 'paris');
    assert.equal(await office.ask(key), 'in-aws:8080 heard hello');
    tied.heal('office', 'paris');
    assert.equal(await office.ask(key), 'in-paris:8080 heard hello');
  });

  it('goes to other zones when the pods here cannot be reached, and on from a zone whose pods are gone', async () => {
    const tied = createTiedZones(names);
    const office = zone('office', tied.of('office'), { [key]: ['here'] });
    const aws = zone('aws', tied.of('aws'), { [key]: ['in-aws'] });
    zone('paris', tied.of('paris'), { [key]: ['in-paris'] });
    for (const other of ['aws', 'paris']) office.hear(other, key, 1);
    assert.equal(await office.ask(key), 'here:8080 heard hello');
    office.dead.add('here');
    assert.equal(await office.ask(key), 'in-aws:8080 heard hello');
    aws.dead.add('in-aws');
    assert.equal(await office.ask(key), 'in-paris:8080 heard hello');
  });

  it('is not passed on by a zone that has none either', async () => {
    const tied = createTiedZones(names);
    const office = zone('office', tied.of('office'), { [key]: [] });
    const aws = zone('aws', tied.of('aws'), { [key]: [] });
    zone('paris', tied.of('paris'), { [key]: ['in-paris'] });
    office.hear('aws', key, 1);
    aws.hear('paris', key, 1);
    assert.equal(await aws.ask(key), 'in-paris:8080 heard hello');
    assert.equal(await office.ask(key), '');
  });

  it('keeps its clients in one zone while that answers, if it has session affinity', async () => {
    const tied = createTiedZones(names);
    let near = 'aws';
    const { zones, ...rest } = tied.of('office');
    const sights = () =>
      zones().map((sight) => ({ ...sight, roundTripMs: sight.name === near ? 1 : 2 }));
    const affinity = { sessionAffinity: 'ClientIP' };
    const office = zone('office', { ...rest, zones: sights }, { [key]: [] }, affinity);
    zone('paris', tied.of('paris'), { [key]: ['in-paris'] }, affinity);
    const pods = ['aws-1', 'aws-2', 'aws-3', 'aws-4'];
    zone('aws', tied.of('aws'), { [key]: pods }, affinity);
    for (const other of ['aws', 'paris']) office.hear(other, key, 1);
    const first = await office.ask(key);
    assert.match(first, /^aws-/);
    near = 'paris';
    for (const _ of pods) assert.equal(await office.ask(key), first);
    tied.cut('office', 'aws');
    assert.match(await office.ask(key), /^in-paris/);
  });
});

describe('a connection from another zone', () => {
  const refused = '\u0000';
  const passage = {
    to: 'endpoint',
    protocol: 'TCP',
    namespace: 'shop',
    service: 'web',
    port: 'http',
  };

  /** What a peer of `from` receives when it sends this request to paris. */
  const received = async (from: string, header: unknown): Promise<string> => {
    const tied = createTiedZones(names);
    zone('paris', tied.of('paris'), {
      'shop/web': ['w'],
      'attic/web': ['a'],
      'private/web': ['p'],
    });
    const opened = await tied.of(from).open('paris', 'connect', header);
    assert.ok(opened.ok);
    opened.value.write('hello');
    return text(opened.value).catch(() => '');
  };

  it('reaches a port by name or number, after one status byte', async () => {
    assert.equal(await received('office', passage), '\u0001w:8080 heard hello');
    assert.equal(await received('office', { ...passage, port: 80 }), '\u0001w:8080 heard hello');
  });

  it('reaches no Service that is not shared with its zone', async () => {
    assert.equal(await received('office', { ...passage, namespace: 'private' }), refused);
    assert.equal(await received('office', { ...passage, namespace: 'attic' }), refused);
    assert.equal(
      await received('aws', { ...passage, namespace: 'attic' }),
      '\u0001a:8080 heard hello',
    );
  });

  it('is refused when its target does not exist, or its header is invalid', async () => {
    for (const header of [
      { ...passage, service: 'nothing' },
      { ...passage, port: 81 },
      { ...passage, port: 'x'.repeat(300) },
      { to: 'pod' },
      undefined,
      'service',
    ]) {
      assert.equal(await received('office', header), refused, JSON.stringify(header));
    }
  });
});
