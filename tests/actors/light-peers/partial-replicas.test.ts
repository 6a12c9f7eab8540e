// What a light peer holds, and that its updates always add up to exactly that.

import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { endOfKeys } from '../../../consensus/index.ts';
import type { KindId } from '../../../actors/kinds/kinds.ts';
import { createObjects } from '../../../actors/objects/store/object-store.ts';
import { networkOf } from '../../../actors/objects/routing/zone-network.ts';
import { createPolicyEvaluator } from '../../../actors/node/routing/policies/policy-evaluator.ts';
import { assertBounded } from '../node/growth/growth.ts';
import {
  createSlicedZone,
  endpointsOf,
  INGRESS_CLASS_FIELDS,
  ingressOf,
  NODE,
  podOn,
  policyOf,
  serviceOf,
  type SlicedZone,
} from './partial-replica-zone.ts';

const viewOf = ({ store, slice }: SlicedZone) => createObjects({ ...store, ...slice }).view;

const endpointsIn = (zone: SlicedZone) =>
  viewOf(zone)
    .list('EndpointSlice')
    .flatMap(({ endpoints }) => endpoints);

function withLargeService(zone: SlicedZone, count: number, spec: object = {}): SlicedZone {
  zone.put('Service', 'a/web', serviceOf('web', spec));
  for (let at = 0; at < count; at += 100)
    zone.put('EndpointSlice', `a/web-${at}`, endpointsOf('web', at, 100));
  zone.update();
  return zone;
}

describe("a light peer's slice", () => {
  it('has its pods with everything that they refer to in the same update, and loses that with them', () => {
    const zone = createSlicedZone();
    const referred: readonly (readonly [KindId, string])[] = [
      ['ConfigMap', 'a/settings'],
      ['Secret', 'a/password'],
      ['Secret', 'a/pull'],
      ['Secret', 'a/account-pull'],
      ['Secret', 'storage/stage'],
      ['ResourceClaim', 'a/gpu'],
      ['ReplicaSet', 'a/web'],
    ];
    for (const [kind, path] of [...referred, ['Secret', 'a/other'] as const])
      zone.put(kind, path, {});
    zone.put('ServiceAccount', 'a/default', { imagePullSecrets: [{ name: 'account-pull' }] });
    zone.put('PersistentVolumeClaim', 'a/data', { spec: { volumeName: 'disk' } });
    zone.put('PersistentVolume', 'disk', {
      spec: { csi: { nodeStageSecretRef: { namespace: 'storage', name: 'stage' } } },
    });
    const spec = {
      imagePullSecrets: [{ name: 'pull' }],
      resourceClaims: [{ name: 'gpu', resourceClaimName: 'gpu' }],
      containers: [{ name: 'main', envFrom: [{ secretRef: { name: 'password' } }] }],
      volumes: [
        { name: 'settings', configMap: { name: 'settings' } },
        { name: 'data', persistentVolumeClaim: { claimName: 'data' } },
      ],
    };
    const metadata = {
      ownerReferences: [{ kind: 'ReplicaSet', name: 'web', uid: 'web', controller: true }],
    };
    zone.put('Pod', 'a/there', { ...podOn('there', 'web', spec), metadata });
    const held = (): unknown[] => referred.filter(([kind, path]) => zone.holds(kind, path));
    zone.update();
    assert.deepEqual(held(), []);

    zone.put('Pod', 'a/mine', { ...podOn(NODE, 'web', spec), metadata });
    zone.update();
    assert.deepEqual(held(), referred);
    assert.ok(!zone.holds('Secret', 'a/other') && !zone.holds('Pod', 'a/there'));

    zone.put('Pod', 'a/mine', undefined);
    zone.update();
    assert.deepEqual(held(), []);
  });

  it('has the pods that the policies of its own pods select, without their environment', () => {
    const zone = createSlicedZone();
    const containers = [
      {
        name: 'main',
        env: [{ name: 'KEY', value: 'private' }],
        ports: [{ name: 'http', containerPort: 80 }],
      },
    ];
    zone.put('Pod', 'a/client', podOn('there', 'client', { containers }));
    zone.put('Pod', 'a/stranger', podOn('there', 'stranger'));
    zone.put(
      'NetworkPolicy',
      'a/db',
      policyOf('db', { podSelector: { matchLabels: { app: 'client' } } }),
    );
    zone.update();
    assert.ok(!zone.holds('Pod', 'a/client'));
    zone.put('Pod', 'a/db', podOn(NODE, 'db'));
    zone.update();
    assert.deepEqual(viewOf(zone).get('Pod', 'a', 'client')?.spec?.containers, [
      { name: 'main', ports: containers[0]!.ports },
    ]);
    assert.ok(!zone.holds('Pod', 'a/stranger'));
  });

  it('lets the userspace proxy refuse a pod that no egress rule selects, although that pod is unknown', () => {
    const zone = createSlicedZone();
    const to = [{ podSelector: { matchLabels: { app: 'db' } } }];
    zone.put('NetworkPolicy', 'a/out', {
      spec: { podSelector: {}, policyTypes: ['Egress'], egress: [{ to }] },
    });
    zone.put('Pod', 'a/mine', podOn(NODE, 'client', {}, '10.64.0.7'));
    zone.put('Pod', 'a/db', podOn('there', 'db'));
    withLargeService(zone, 100, { type: 'NodePort' });
    const { mayReach } = createPolicyEvaluator(viewOf(zone), NODE);
    const reaches = (podUid: string): boolean =>
      mayReach('10.64.0.7', { podUid, port: 80, protocol: 'TCP' });
    assert.deepEqual([reaches('Pod/a/db'), reaches('web-9')], [true, false]);
  });

  it('has the certificates and the pods of Ingresses', () => {
    const zone = createSlicedZone();
    zone.put('IngressClass', 'skein', INGRESS_CLASS_FIELDS);
    zone.put('Secret', 'a/tls', {});
    zone.put('Service', 'a/web', serviceOf('web'));
    zone.put('Pod', 'a/web', podOn('there', 'web'));
    const held = (): boolean[] => (
      zone.update(),
      [zone.holds('Secret', 'a/tls'), zone.holds('Pod', 'a/web')]
    );
    assert.deepEqual(held(), [false, false]);
    zone.put('Ingress', 'a/web', ingressOf('web', 'tls'));
    assert.deepEqual(held(), [true, true]);
    zone.put('Ingress', 'a/web', undefined);
    assert.deepEqual(held(), [false, false]);
  });

  it('has a few dozen endpoints of a large Service, and the machines together use them all', () => {
    const nodes = Array.from({ length: 100 }, (_, i) => `node-${i}`);
    const subsets = nodes.map((node) => endpointsIn(withLargeService(createSlicedZone(node), 300)));
    assert.ok(subsets.every(({ length }) => length > 15 && length < 70));
    assert.equal(new Set(subsets.flat().map(({ targetRef }) => targetRef?.uid)).size, 300);
    const own = endpointsIn(withLargeService(createSlicedZone(), 300)).filter(
      ({ nodeName }) => nodeName === NODE,
    );
    assert.equal(own.length, 6);
  });

  for (const spec of [
    { clusterIP: 'None' },
    { type: 'LoadBalancer' },
    { sessionAffinity: 'ClientIP' },
  ]) {
    it(`has all endpoints of a Service with ${JSON.stringify(spec)}`, () => {
      assert.equal(endpointsIn(withLargeService(createSlicedZone(), 300, spec)).length, 300);
    });
  }

  it('grows by a few bytes for each further pod of a Service', () => {
    const bytesWith = (pods: number): number => {
      const zone = createSlicedZone();
      for (let i = 0; i < pods; i++)
        zone.put('Pod', `a/web-${i}`, podOn(i < 30 ? NODE : 'there', 'web'));
      return withLargeService(zone, pods).slice.bytes();
    };
    assert.ok(bytesWith(5_000) - bytesWith(1_000) < 8 * 4_000);
  });

  it('costs no row when a pod of another node changes, and few when it resumes', () => {
    const zone = createSlicedZone();
    for (let i = 0; i < 50; i++) zone.put('Node', `node-${i}`, {});
    zone.update();
    zone.put('Pod', 'a/there', podOn('there', 'web'));
    assert.deepEqual(zone.update(), []);
    zone.disconnect();
    zone.put('Node', 'node-1', undefined);
    zone.put('Node', 'node-2', { spec: { unschedulable: true } });
    assert.deepEqual(
      zone
        .update()
        .map(([key]) => key)
        .sort(),
      ['/registry/nodes/node-1', '/registry/nodes/node-2'],
    );
  });

  it('resumes after a new Service with work that does not grow with Nodes, Services and Events', () =>
    assertBounded((size) => {
      const zone = createSlicedZone();
      zone.addNeighbour();
      for (let i = 0; i < size; i++) {
        zone.put('Node', `node-${i}`, {});
        zone.put('Event', `a/event-${i}`, {});
        zone.put('Service', `a/app-${i}`, serviceOf(`app-${i}`));
        zone.put('EndpointSlice', `a/app-${i}`, endpointsOf(`app-${i}`, 0, 3));
      }
      const resume = (name: string): number => {
        const before = zone.reads();
        zone.disconnect();
        zone.put('Service', `a/${name}`, serviceOf(name));
        zone.update();
        return zone.reads() - before;
      };
      // The first stream gets the whole slice, and the first one that resumes examines the Services for all others.
      return ['first', 'second', 'third'].map(resume).at(-1)!;
    }, 50));

  for (const [kind, path, fields] of [
    ['Pod', 'a/new', podOn(NODE, 'web')],
    ['Namespace', 'b', { metadata: { labels: { team: 'b' } } }],
    ['NetworkPolicy', 'a/db', policyOf('db', { podSelector: {} })],
  ] as const) {
    it(`follows a new ${kind} without reading the other pods of its node`, () =>
      assertBounded((size) => {
        const zone = createSlicedZone();
        for (let i = 0; i < size; i++) zone.put('Pod', `a/web-${i}`, podOn(NODE, 'web'));
        zone.update();
        const before = zone.reads();
        zone.put(kind, path, fields);
        zone.update();
        return zone.reads() - before;
      }, 20));
  }

  for (const hasNeighbour of [false, true]) {
    it(`gets and loses endpoints for changes that it missed, ${hasNeighbour ? 'beside another' : 'as the only one'}`, () => {
      const zone = withLargeService(createSlicedZone(), 5_000);
      if (hasNeighbour) zone.addNeighbour();
      for (const type of ['NodePort', 'ClusterIP', 'NodePort']) {
        zone.disconnect();
        zone.put('Service', 'a/web', serviceOf('web', { type }));
        zone.update();
        assert.equal(endpointsIn(zone).length === 5_000, type === 'NodePort');
        assert.deepEqual(zone.differences(), []);
      }
    });
  }

  it('reports a pod that was replaced between two updates as deleted and created', () => {
    const zone = createSlicedZone();
    zone.put('Pod', 'a/db-0', podOn(NODE, 'db'));
    zone.update();
    const seen: string[] = [];
    zone.slice.watch('', endOfKeys, zone.slice.view.revision(), {
      events: (_revision, events) => seen.push(...events.map(({ type }) => type)),
      ended: () => assert.fail(),
    });
    zone.put('Pod', 'a/db-0', undefined);
    zone.put('Pod', 'a/db-0', podOn(NODE, 'db'));
    zone.update();
    assert.deepEqual(seen, ['delete', 'put']);
  });
});

const [space, name] = [fc.constantFrom('a', 'b'), fc.constantFrom('x', 'y')];
const path = fc.tuple(space, name).map((parts) => parts.join('/'));
const range = networkOf({ get: () => undefined }).pods[0]!.replace(/\.0\/\d+$/, '');
/** Each pod has an address of its own. */
const addressOf = (pod: string): string =>
  `${range}.${2 + ['a/x', 'a/y', 'b/x', 'b/y'].indexOf(pod)}`;
const write = <T extends object>(kind: KindId, at: fc.Arbitrary<string>, fields: fc.Arbitrary<T>) =>
  fc
    .tuple(at, fc.option(fields, { nil: undefined, freq: 4 }))
    .map(([where, value]) => [kind, where, value as Record<string, unknown> | undefined] as const);

const volume = name.chain((one) =>
  fc.constantFrom(
    { secret: { secretName: one } },
    { persistentVolumeClaim: { claimName: one } },
    { iscsi: { iqn: one } },
  ),
);
const podAt = (at: string) =>
  fc
    .tuple(fc.constantFrom(NODE, 'there', 'there', ''), name, volume)
    .map(([node, app, source]) =>
      podOn(node, app, { volumes: [{ name: 'v', ...source }] }, addressOf(at)),
    );
const peers = name.chain((app) =>
  fc.constantFrom(
    { podSelector: { matchLabels: { app } } },
    { namespaceSelector: { matchLabels: { team: app } } },
  ),
);
const handWritten = fc
  .tuple(name, path.map(addressOf), fc.option(path))
  .map(([service, ip, pod]) => ({
    metadata: { labels: { 'kubernetes.io/service-name': service } },
    endpoints: [{ addresses: [ip], ...(pod !== null && { targetRef: { uid: `Pod/${pod}` } }) }],
  }));
const podWrite = path.chain((at) => write('Pod', fc.constant(at), podAt(at)));
const happening = fc.oneof(
  { weight: 4, arbitrary: podWrite },
  {
    weight: 3,
    arbitrary: fc.constantFrom(
      'update' as const,
      'update' as const,
      'disconnect' as const,
      'compact' as const,
    ),
  },
  write('Secret', path, fc.record({ type: name })),
  write(
    'ServiceAccount',
    space.map((one) => `${one}/default`),
    name.map((one) => ({ imagePullSecrets: [{ name: one }] })),
  ),
  write(
    'PersistentVolumeClaim',
    path,
    fc
      .constantFrom('ReadWriteOnce', 'ReadWriteMany')
      .map((mode) => ({ spec: { accessModes: [mode] } })),
  ),
  write(
    'Namespace',
    space,
    name.map((team) => ({ metadata: { labels: { team } } })),
  ),
  write(
    'NetworkPolicy',
    path,
    fc.tuple(name, peers).map(([app, from]) => policyOf(app, from)),
  ),
  write(
    'Service',
    path,
    fc.option(name, { nil: undefined }).map((app) => serviceOf(app)),
  ),
  write(
    'EndpointSlice',
    path,
    fc
      .tuple(name, fc.constantFrom(5, 70, 140))
      .map(([service, count]) => endpointsOf(service, 0, count)),
  ),
  write('EndpointSlice', path, handWritten),
  write(
    'Ingress',
    path,
    fc.tuple(name, name).map(([service, secret]) => ingressOf(service, secret)),
  ),
  write(
    'Event',
    path,
    fc.constantFrom(NODE, 'there').map((host) => ({ source: { host } })),
  ),
);

describe("the updates of a light peer's slice", () => {
  it('add up to the slice of the whole state, whatever changes and whenever the stream breaks', async () => {
    const property = fc.property(
      fc.array(happening, { minLength: 30, maxLength: 80, size: 'max' }),
      (script) => {
        const zone = createSlicedZone();
        zone.put('IngressClass', 'skein', INGRESS_CLASS_FIELDS);
        zone.put('Node', 'there', { spec: { podCIDRs: [`${range}.0/24`] } });
        for (const one of [...script, 'update' as const]) {
          if (one === 'disconnect') zone.disconnect();
          else if (one === 'compact') zone.store.compact(zone.store.view.revision());
          else if (one !== 'update') zone.put(...one);
          else assert.deepEqual((zone.update(), zone.differences()), []);
        }
      },
    );
    await fc.assert(property, { numRuns: 300 });
  });

  it('add up when the store changes between the steps of a long update', () => {
    const zone = createSlicedZone();
    for (let i = 0; i < 3_000; i++) zone.put('Node', `node-${i}`, {});
    let steps = 0;
    for (; !zone.step(); steps++) {
      assert.equal(zone.slice.position(), undefined);
      zone.put('Node', `node-${steps}`, undefined);
      zone.put('Pod', `a/pod-${steps}`, podOn(NODE, 'web'));
    }
    assert.ok(steps >= 3);
    assert.deepEqual(zone.differences(), []);
  });
});
