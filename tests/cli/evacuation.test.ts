// What the CLI shows about replicas in several zones: why they are where they are, and the effects of evacuating a
// zone.

import { doesNotMatch, equal, fail, match } from 'node:assert/strict';
import { evacuations } from '../../actors/resources/federation/evacuation-resource.ts';
import { explanations } from '../../actors/resources/scheduling/explanation-resource.ts';
import { zones } from '../../actors/resources/federation/zone-resource.ts';
import { formatOrigin, originKey } from '../../actors/objects/federation/mirror-origins.ts';
import { createObjects } from '../../actors/objects/store/object-store.ts';
import { charterKey, charterOf, ownZoneKey } from '../../actors/objects/federation/charter.ts';
import type { Charter, CharterClient } from '../../actors/objects/federation/charter.ts';
import { countsKey, distributionKey } from '../../actors/objects/federation/zone-records.ts';
import { standaloneLinks } from '../../mesh/index.ts';
import { createSystemClock } from '../../runtime/index.ts';
import { spreadEvidence } from '../actors/objects/federation/spread-evidence.ts';
import { createMemoryStore } from '../actors/objects/memory-store.ts';
import { testDeployment } from '../actors/zone/replication/cluster.ts';
import { startApiServer, type ApiServer } from './api-server.ts';

const web = { resource: 'deployments', namespace: 'default', name: 'web' } as const;
const entry = { cluster: 'c', membershipKey: '', apiAuthority: '', addresses: [] };
const charter: Charter = {
  epoch: 1,
  version: 1,
  voters: ['paris'],
  zones: { aws: entry, office: entry, paris: entry },
  namespaces: { default: { home: 'paris', term: 1 } },
};
const shares = {
  generation: 1,
  copies: { aws: 0, office: 12, paris: 8 },
  standIns: { office: { paris: 7, aws: 5 }, paris: { aws: 8 } },
  prices: { aws: 0.031, office: 0, paris: 0.009 },
};

describe('replicas in several zones, from the command line', () => {
  const store = createMemoryStore();
  const objects = createObjects(store);
  let api: ApiServer;

  const put = (key: string, value: unknown) => {
    const text = typeof value === 'string' ? value : JSON.stringify(value);
    return store.transact({ compare: [], success: [{ type: 'put', key, value: text }] });
  };
  /** Changes the charter as a zone that is the only voter would. */
  const change: CharterClient['change'] = async (next) => {
    const decided = next(charterOf(store.view)!);
    if (decided.ok) await put(charterKey, decided.value);
    return decided;
  };
  const run = async (...line: readonly string[]): Promise<string> => {
    const { out, err, code } = await api.skein(line);
    equal(code, 0, err);
    return out;
  };

  before(async () => {
    const clock = createSystemClock();
    const federation = standaloneLinks;
    const mesh = { self: 'self', member: () => undefined, memberNamed: () => undefined };
    const system = { ask: () => fail('no pod has an image'), ref: () => fail() };
    const parts = { system, store, objects, mesh, clock, federation, charter: { change } };
    const federate = () => Promise.reject(new Error('not in this test'));
    const listed = zones({ ...parts, zone: 'paris', ownStatus: () => undefined, federate });
    api = await startApiServer({
      store,
      extras: [explanations(parts), evacuations(parts), listed],
    });
    await put(charterKey, charter);
    await put(ownZoneKey, 'paris');
    store.apply({ compare: [], success: [spreadEvidence('default', 'paris', 'paris')] });
    await put(distributionKey(web), shares);
    await put(countsKey('office', web), {
      generation: 1,
      replicas: 12,
      updated: 12,
      ready: 11,
      available: 11,
    });
    await put(countsKey('paris', web), {
      generation: 1,
      replicas: 8,
      updated: 8,
      ready: 0,
      available: 0,
    });
    const namespace = { metadata: { name: 'default' } };
    const pod = { metadata: { name: 'wiki', namespace: 'blog' }, spec: { containers: [] } };
    await objects.write([
      { type: 'create', kind: 'Namespace', object: namespace },
      { type: 'create', kind: 'Deployment', object: testDeployment('web', 20) },
      { type: 'create', kind: 'Pod', object: pod },
    ]);
  });
  after(() => api.close());

  it('are explained by zone, with the price and what each loss would do', async () => {
    const out = await run('why', 'deployment/web');
    match(
      out,
      /20 replicas in 2 zones, for 0\.072 an hour; an even distribution would cost 0\.2[0-9]*\./,
    );
    match(out, /office +12 +11 +0 +paris \+7, aws \+5/);
    match(out, /paris +8 +0 +0\.009 +aws \+8/);
  });

  it('fail over when their zone is lost, while its StatefulSets and CronJobs stop', async () => {
    const metadata = { name: 'db', namespace: 'default' };
    await objects.write([
      { type: 'create', kind: 'StatefulSet', object: { metadata } },
      { type: 'create', kind: 'CronJob', object: { metadata } },
    ]);
    for (const resource of ['statefulsets', 'cronjobs']) {
      const origin = formatOrigin({ revision: 1, home: 'office' });
      await put(originKey(`/registry/${resource}/default/db`), origin);
    }
    const office = await run('why', 'zone/office');
    match(
      office,
      /StatefulSet default\/db +it runs only in the zone that started it +skein protect/,
    );
    match(office, /default\/web +12 +paris 7, aws 5 +served by other zones/);
    match(await run('evacuate', 'office', '--plan'), /CronJob default\/db stays in office/);
    const paris = await run('why', 'zone/paris');
    doesNotMatch(paris, /default\/db/);
    match(paris, /Pod blog\/wiki/);
    match(paris, /Writes to default stop until paris returns.*--witness/);
  });

  it('leave an evacuated zone, after the plan was shown', async () => {
    const plan = await run('evacuate', 'paris', '--plan');
    match(plan, /default\/web +8 +aws 8 +\+0\.18\n/);
    match(plan, /blog\/wiki +its namespace exists only in this zone: skein spread blog/);
    match(plan, /No replica is stopped before its replacement is ready/);
    equal(charterOf(store.view)?.zones['paris']?.isDrained, undefined);
    await run('evacuate', 'paris');
    equal(charterOf(store.view)?.zones['paris']?.isDrained, true);
    match(await run('why', 'deployment/web'), /paris +8 +0 +0\.009 +-/);
    await run('evacuate', 'aws');
    const last = await api.skein(['evacuate', 'office']);
    match(last.err, /no other zone could run the replicas of office/);
    await run('zones', 'open', 'paris');
    await run('zones', 'open', 'aws');
    equal(charterOf(store.view)?.zones['paris']?.isDrained, undefined);
  });

  it('stay with the data of their claim, which the plan and the evacuation say', async () => {
    await put(distributionKey(web), {
      generation: 1,
      copies: { office: 20 },
      standIns: {},
      claims: { data: 'uid' },
    });
    for (const flags of [['--plan'], []]) {
      const out = await run('evacuate', 'office', ...flags);
      match(out, /default\/web stays in office with the data of its claim data/);
      doesNotMatch(out, /DEPLOYMENT/);
    }
    match(await run('why', 'deployment/web'), /do not fail over/);
  });

  it('cannot be evacuated from an unknown zone', async () => {
    const { err, code } = await api.skein(['evacuate', 'rome', '--plan']);
    equal(code === 0, false);
    match(err, /no zone is named "rome": skein zones lists them/);
    match((await api.skein(['evacuate'])).err, /Specify one zone/);
  });
});
