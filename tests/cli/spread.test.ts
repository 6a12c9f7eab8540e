// `skein spread` and `skein zones accept`, where the test answers for the zones.

import assert from 'node:assert/strict';
import type { ExtraResource } from '../../actors/api/extra-resources.ts';
import { ADOPT, PLACEMENT_NAME } from '../../actors/kinds/skein/placement.ts';
import { acceptances } from '../../actors/resources/federation/acceptance-resource.ts';
import {
  acceptedKey,
  conflictChange,
} from '../../actors/zone/federation/mirroring/mirror-conflict.ts';
import { createObjects } from '../../actors/objects/store/object-store.ts';
import { ownZoneKey } from '../../actors/objects/federation/charter.ts';
import { ok } from '../../runtime/index.ts';
import { createMemoryStore } from '../actors/objects/memory-store.ts';
import { startApiServer, type ApiServer } from './api-server.ts';

const apiVersion = 'skein.dev/v1';
const zone = (name: string, state: string): object => ({
  kind: 'Zone',
  apiVersion,
  metadata: { name },
  spec: {},
  status: { state, homeOf: [] },
});

const zones: ExtraResource = {
  plural: 'zones',
  singular: 'zone',
  kind: 'Zone',
  verbs: ['list'],
  handler: async () => {
    const items = [zone('office', 'open'), zone('paris', 'here')];
    return ok({ body: { kind: 'ZoneList', apiVersion, metadata: {}, items } });
  },
};

describe('spreading from the command line', () => {
  let api: ApiServer;
  const store = createMemoryStore();
  const put = (key: string, value: string): void =>
    void store.apply({ compare: [], success: [{ type: 'put', key, value }] });

  before(async () => {
    put(ownZoneKey, 'paris');
    api = await startApiServer({ extras: [zones, acceptances({ store })], store });
    const objects = createObjects(store);
    objects.view.watch(['Placement'], ({ key }) => {
      const found = objects.view.get('Placement', key.namespace, key.name);
      const { generation = 1 } = found?.metadata ?? {};
      if (found === undefined || found.status?.observedGeneration === generation) return;
      const ready = {
        type: 'Ready',
        status: 'True',
        reason: 'Followed',
        message: 'written in paris, followed by office',
        lastTransitionTime: '2026-12-21T00:00:00Z',
      };
      const object = { ...found, status: { observedGeneration: generation, conditions: [ready] } };
      void objects.write([{ type: 'update', kind: 'Placement', object }]);
    });
  });
  after(() => api.close());

  const placement = () => api.fixture.options.objects.view.get('Placement', 'shop', PLACEMENT_NAME);

  it('leaves no new namespace behind after an invalid value', async () => {
    assert.equal((await api.skein(['spread', 'typo', '--prefer', 'best'])).code, 1);
    const left = api.fixture.options.objects.view.get('Namespace', '', 'typo');
    assert.ok(left === undefined || left.metadata.deletionTimestamp !== undefined);
  });

  it('creates what is missing, and prints the result in one sentence', async () => {
    const { out, err, code } = await api.skein(['spread', 'shop']);
    const sentence =
      'written in paris, followed by office; cheapest first, a replica in at least 2 zones';
    assert.deepEqual([out, err, code], [`shop: ${sentence}\n`, '', 0]);
    const { view } = api.fixture.options.objects;
    const binding = view.get('RoleBinding', 'shop', 'zone-administrators');
    assert.deepEqual(
      binding?.subjects?.map(({ name }) => name),
      ['zone:office:system:masters', 'zone:paris:system:masters'],
    );
    const line = 'spread shop --over office,paris --prefer order --adopt --no-admins';
    assert.equal((await api.skein(line.split(' '))).code, 0);
    assert.deepEqual(placement()?.spec?.zones, ['office', 'paris']);
    assert.equal(placement()?.metadata?.annotations?.[ADOPT], 'office');
  });

  it('turns automatic failover on without spreading the namespace further', async () => {
    const placed = () => api.fixture.options.objects.view.get('Placement', 'bank', PLACEMENT_NAME);
    await api.skein(['spread', 'bank', '--over', 'paris']);
    await api.skein(['spread', 'bank', '--single-writers', 'move', '--max-data-loss', '2m']);
    const { zones: named, singleWriters, maxDataLoss } = placed()?.spec ?? {};
    assert.deepEqual([named, singleWriters, maxDataLoss], [['paris'], 'move', '2m']);
    const { err } = await api.skein(['spread', 'bank', '--max-data-loss', '60']);
    assert.match(err, /maxDataLoss.*"60".*such as 60s/);
  });

  it('names what it cannot do, and the remedy', async () => {
    const refused = await api.skein(['spread', 'shop', '--over', 'rome']);
    assert.deepEqual([refused.code, refused.out], [1, '']);
    assert.match(refused.err, /no zone "rome"\. Known zones: office, paris/);
    assert.equal((await api.skein(['spread'])).code, 2);
    const nothing = await api.skein(['zones', 'accept', 'shop']);
    assert.match(nothing.err, /has no mirrored objects of shop/);
  });

  it('accepts deletions in a zone that mirrors the namespace', async () => {
    const lacking = ['/registry/configmaps/shop/a'];
    const { key, value = '' } = conflictChange('paris', 'shop', { lacking });
    put(key, value);
    assert.equal((await api.skein(['zones', 'accept', 'shop'])).code, 0);
    assert.ok(store.view.get(acceptedKey('shop')) !== undefined);
  });
});
