// Network policies select pods of other zones by labels and namespace, although all pods here have the same address.

import assert from 'node:assert/strict';
import { localClients } from '../../../../../actors/node/routing/federation/local-clients.ts';
import type { LocalClient } from '../../../../../actors/node/routing/federation/local-clients.ts';
import {
  remoteClientEnd,
  remoteEnd,
  remotePodEnd,
} from '../../../../../actors/node/routing/federation/remote-policies.ts';
import { createRunningPods } from '../../../../../actors/node/routing/policies/running-pods.ts';
import type { RulePeer } from '../../../../../actors/node/routing/policies/traffic-policy.ts';
import { refusalAt } from '../../../../../actors/node/routing/policies/verdict.ts';
import { connectToZone } from '../../../../../actors/objects/federation/cross-zone-connection.ts';
import { describePod } from '../../../../../actors/objects/federation/endpoint-reports.ts';
import { FIRST_NETWORK } from '../../../../../actors/objects/routing/zone-network.ts';
import { explainZoneConnection } from '../../../../../actors/resources/routing/zone-connection-explanation.ts';
import { parseCidr } from '../../../../../actors/values/cidr.ts';
import { createShopZones, type ShopZone, type ShopZones } from './shop-zones.ts';
import { asStored } from '../../../../stored-objects.ts';

const pods = (matchLabels: object) => ({ podSelector: { matchLabels } });
const namespaces = (name: string) => ({
  namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': name } },
});
const block = (cidr: string, ...except: string[]) => ({ ipBlock: { cidr, except } });

describe('network policies across zones', () => {
  let zones: ShopZones;
  let clients: Readonly<Record<string, LocalClient>>;

  before(async () => {
    zones = await createShopZones();
    const { paris, office } = zones;
    await zones.service('db');
    paris.pod('db-0', { app: 'db', role: 'primary' });
    paris.pod('db-1', { app: 'db', role: 'replica' });
    paris.slice('db', ['db-0', 'db-1']);
    for (const zone of [paris, office]) {
      zone.put('Namespace', { name: 'tools', labels: { 'kubernetes.io/metadata.name': 'tools' } });
    }
    office.pod('front', { tier: 'front' });
    office.pod('other', { tier: 'back' });
    office.pod('tool', { tier: 'front' }, 'tools');
    await zones.settle();
    clients = {
      front: asStored(office.get('Pod', 'front')!),
      other: asStored(office.get('Pod', 'other')!),
      tool: office.view.get('Pod', 'tools', 'tool')!,
      proxy: 'proxy',
      host: 'host',
      external: 'external',
    };
  });

  const ask = (name: string): Promise<string> => {
    const address = name === 'external' ? '203.0.113.5' : undefined;
    return zones.office.ask(zones.office.routes('db')[0], clients[name], address);
  };
  const admitted = async (): Promise<string> => {
    const names = Object.keys(clients);
    const answers = await Promise.all(names.map(ask));
    return names.filter((_, index) => answers[index] !== 'refused').join(' ');
  };

  const notTools = { matchExpressions: [{ key: 'name', operator: 'NotIn', values: ['tools'] }] };
  const cases: readonly (readonly [object, string])[] = [
    [pods({ tier: 'front' }), 'front'],
    [pods({}), 'front other'],
    [namespaces('shop'), 'front other'],
    [namespaces('tools'), ''],
    [{ namespaceSelector: notTools }, 'front other proxy'],
    [{ namespaceSelector: {}, ...pods({ tier: 'front' }) }, 'front'],
    [{ namespaceSelector: {} }, 'front other tool proxy'],
    [namespaces('ingress-nginx'), 'proxy'],
    [block('10.244.0.2/32'), ''],
    [block('10.244.0.0/16'), ''],
    [block('203.0.113.0/24'), 'external'],
    [block('0.0.0.0/0', '10.0.0.0/8'), 'external'],
    [block('0.0.0.0/0', '203.0.113.0/24'), 'front other tool proxy host'],
  ];
  for (const [peer, expected] of cases) {
    it(`admit ${expected || 'nobody'} from ${JSON.stringify(peer)}`, async () => {
      await zones.policy({ policyTypes: ['Ingress'], ingress: [{ from: [peer] }] });
      assert.equal(await admitted(), expected);
    });
  }

  const egress = (rule: object): Promise<void> =>
    zones.policy({ ...pods({ tier: 'front' }), policyTypes: ['Egress'], egress: [rule] });

  it('let a client reach only the remote pods that its egress rules select, also after a change of labels', async () => {
    await egress({ to: [pods({ role: 'primary' })], ports: [{ port: 8080 }] });
    for (let i = 0; i < 8; i++) assert.equal(await ask('front'), 'db-0:8080/TCP');
    zones.paris.pod('db-0', { app: 'db', role: 'replica' });
    zones.paris.pod('db-1', { app: 'db', role: 'primary' });
    await zones.settle();
    for (let i = 0; i < 8; i++) assert.equal(await ask('front'), 'db-1:8080/TCP');
  });

  it("apply egress rules to the pod's port, and never to its address", async () => {
    for (const rule of [{ ports: [{ port: 80 }] }, { to: [block('10.244.0.0/16')] }]) {
      await egress(rule);
      assert.equal(await admitted(), 'other tool proxy host external');
    }
    await egress({ to: [namespaces('shop')] });
    assert.notEqual(await ask('front'), 'refused');
  });

  it('ignore what a zone claims about an unshared namespace, and a pod address without an identity', async () => {
    const from = [namespaces('tools'), block('10.244.0.0/16'), block('203.0.113.0/24')];
    await zones.policy({ policyTypes: ['Ingress'], ingress: [{ from }] });
    const isAccepted = async (more: object): Promise<boolean> => {
      const passage = {
        to: 'endpoint',
        protocol: 'TCP',
        namespace: 'shop',
        service: 'db',
        port: 80,
        ...more,
      } as const;
      const { links, clock } = zones.office;
      return (await connectToZone(links, clock, { zone: 'paris', passage, withinMs: 1_000 })).ok;
    };
    const identity = { type: 'pod', namespace: 'tools', labels: {} };
    for (const more of [{ identity }, { client: '10.244.0.2' }, { client: '127.0.0.1' }, {}]) {
      assert.equal(await isAccepted(more), false, JSON.stringify(more));
    }
    assert.ok(await isAccepted({ client: '203.0.113.5' }));
  });

  it('apply a Deny rule to every remote client that it could be meant for', () => {
    const { view, store } = zones.paris;
    const identity = { type: 'foreign-pod' } as const;
    const foreign = remoteClientEnd(view, store.view, 'office', { identity, client: '' });
    const pod = { uid: 'u', namespace: 'shop', namespaceLabels: {}, labels: {}, ports: [] };
    const isDenied = (peer: RulePeer, from = foreign): boolean => {
      const covers = { namespaces: [], pods: [] };
      const rule = { action: 'refuse', ends: [peer], ports: 'all' } as const;
      const connection = { from, to: { addresses: [], pod }, port: 80, protocol: 'TCP' };
      return !!refusalAt([{ name: 'p', tier: 'admin', covers, in: [rule] }], connection, 'in');
    };
    const range = (text: string): RulePeer => ({
      type: 'range',
      range: parseCidr(text)!,
      except: [],
    });
    assert.ok(isDenied({ type: 'pods', choice: { namespace: 'x', namespaces: [], pods: [] } }));
    const padded = describePod(asStored({ metadata: { labels: { padding: 'x'.repeat(20_000) } } }));
    const anyPod: RulePeer = { type: 'pods', choice: { namespaces: [], pods: [] } };
    assert.ok(isDenied(anyPod, remotePodEnd(view, FIRST_NETWORK, 'shop', padded)));
    assert.ok(isDenied(range('10.0.0.0/8'), remoteEnd(FIRST_NETWORK)));
    assert.ok(!isDenied(range('10.244.0.2/32')));
  });

  it('tell the ingress proxy from host processes, pods and external clients', () => {
    const { view, store } = zones.paris;
    const runningPods = createRunningPods(view, 'n');
    const options = { view, records: store.view, node: 'n', runningPods };
    const { clientAt } = localClients({ ...options, isKernel: true });
    assert.deepEqual(
      ['10.96.0.0', '10.97.0.4', '127.0.0.1', '10.244.9.9', '203.0.113.5'].map(clientAt),
      ['proxy', 'host', 'host', 'host', 'external'],
    );
    assert.equal(clientAt('10.244.0.2'), view.get('Pod', 'shop', 'db-0'));
    assert.equal(localClients({ ...options, isKernel: false }).clientAt('127.0.0.1'), 'proxy');
    runningPods.close();
  });

  it('are explained by `skein why --from` in the zone of either pod', async () => {
    await zones.policy({
      policyTypes: ['Ingress'],
      ingress: [{ from: [pods({ tier: 'front' })] }],
    });
    const why = async (zone: ShopZone, from: string): Promise<string> => {
      const [pod, asked] = [
        { namespace: 'shop', name: 'db-0' },
        { from, port: null },
      ];
      const deps = { ...zone, federation: zone.links };
      const explained = await explainZoneConnection(deps, pod, asked, () => true);
      return 'code' in explained ? explained.code : explained.text;
    };
    const { paris, office } = zones;
    assert.match(await why(paris, 'front'), /let pod shop\/front in zone office connect .* 9000/);
    assert.match(await why(office, 'front'), /connect to pod shop\/db-0 in zone paris/);
    for (const from of ['other', 'tools/tool', 'ingress', '10.244.0.2']) {
      assert.match(await why(office, from), /ingress denied by networkpolicy shop\/p/);
    }
    assert.equal(await why(paris, 'tools/tool'), 'not-found');
    assert.equal(await why(paris, 'nobody'), 'not-found');
  });
});
