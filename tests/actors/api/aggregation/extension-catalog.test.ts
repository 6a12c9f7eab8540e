// Discovery of extension API servers next to this API: ordered by priority, and cached while they are down.

import assert from 'node:assert/strict';
import { createExtensionCatalog } from '../../../../actors/api/aggregation/extension-catalog.ts';
import { createExtensionServers } from '../../../../actors/api/aggregation/extension-servers.ts';
import { localApiServices } from '../../../../actors/api/aggregation/local-api-services.ts';
import { mergedCatalog } from '../../../../actors/api/aggregation/merged-catalog.ts';
import type { GroupVersion } from '../../../../actors/api/discovery/catalog.ts';
import { createObjects } from '../../../../actors/objects/store/object-store.ts';
import type { CallService } from '../../../../actors/objects/routing/services/service-client.ts';
import { failed, ok, SkeinError } from '../../../../runtime/index.ts';
import { createMemoryStore } from '../../objects/memory-store.ts';
import { createTestClock, settle } from '../api-fixture.ts';

const own: readonly GroupVersion[] = [
  '/v1',
  'apps/v1',
  'metrics.k8s.io/v1beta1',
  'a.example/v1',
].map((name) => {
  const [group = '', version = ''] = name.split('/');
  return { group, version, resources: [] };
});

const resource = {
  name: 'geese',
  singularName: 'goose',
  namespaced: true,
  kind: 'Goose',
  verbs: ['get'],
  shortNames: ['gs'],
};
const scale = {
  name: 'geese/scale',
  kind: 'Scale',
  group: 'autoscaling',
  version: 'v1',
  verbs: ['get'],
};

const setUp = () => {
  const objects = createObjects(createMemoryStore());
  const clock = createTestClock();
  const asked: string[] = [];
  const away = new Set<string>();
  const ask: CallService = async ({ path, service }) => {
    asked.push(path);
    if (away.has(service.name)) return failed(new SkeinError('unavailable', 'gone'));
    const document = '/openapi/v3/apis/birds.example/v1';
    const index = {
      paths: { 'apis/birds.example/v1': { serverRelativeURL: `${document}?hash=1` } },
    };
    const body = path === '/openapi/v3' ? index : { resources: [resource, scale] };
    return ok({ status: 200, headers: {}, body: Buffer.from(JSON.stringify(body)) });
  };
  const servers = createExtensionServers(objects.view);
  const catalog = createExtensionCatalog({ objects, ask, clock }, servers);
  const register = async (group: string, version: string, groupPriorityMinimum: number) => {
    const service = { namespace: 'default', name: group };
    const metadata = { name: `${version}.${group}`, uid: group };
    const spec = { group, version, groupPriorityMinimum, versionPriority: 1, service };
    const written = await objects.write([
      { type: 'create', kind: 'APIService', object: { metadata, spec } },
    ]);
    assert.ok(written.ok);
    await settle();
  };
  const names = () =>
    mergedCatalog(own, catalog()).map(({ group, version, isStale }) =>
      isStale === true ? `${group}/${version} (stale)` : `${group}/${version}`,
    );
  return { clock, asked, away, catalog, register, names };
};

describe('the discovery data of extension API servers', () => {
  it('is read from their own discovery', async () => {
    const { catalog, register } = setUp();
    await register('birds.example', 'v1', 100);
    const [entry] = catalog();
    const subresources = [
      { name: 'scale', kind: 'Scale', verbs: ['get'], group: 'autoscaling', version: 'v1' },
    ];
    const { name: plural, singularName: singular, ...same } = resource;
    const place = { group: 'birds.example', version: 'v1' };
    assert.deepEqual(entry?.resources, [
      { ...same, ...place, plural, singular, categories: [], subresources },
    ]);
    assert.equal(entry.document, '/openapi/v3/apis/birds.example/v1?hash=1');
    assert.equal(catalog(), catalog());
  });

  it('is ordered by priority, and replaces the groups that may be replaced', async () => {
    const { register, names } = setUp();
    await register('birds.example', 'v1', 100);
    await register('metrics.k8s.io', 'v1beta1', 100);
    await register('first.example', 'v1', 17_900);
    assert.deepEqual(names(), [
      '/v1',
      'first.example/v1',
      'apps/v1',
      'a.example/v1',
      'birds.example/v1',
      'metrics.k8s.io/v1beta1',
    ]);
  });

  it('stays cached while its server is down, and blocks no request', async () => {
    const { catalog, register, names, away, clock, asked } = setUp();
    away.add('other.example');
    await register('birds.example', 'v1', 100);
    await register('other.example', 'v1', 50);
    assert.deepEqual(names().slice(-2), ['birds.example/v1', 'other.example/v1 (stale)']);
    away.add('birds.example');
    asked.length = 0;
    catalog();
    assert.deepEqual(asked, []);
    await clock.advance(60_001);
    catalog();
    await settle();
    assert.deepEqual(names().slice(-2), ['birds.example/v1 (stale)', 'other.example/v1 (stale)']);
    assert.equal(catalog()[0]?.resources.length, 1);
  });
});

describe('the APIServices of this API', () => {
  it('are derived from what it serves, except for what an extension API server may replace', () => {
    const services = localApiServices(own, '2026-01-01T00:00:00Z');
    assert.deepEqual(
      services.map(({ metadata, spec }) => [metadata?.name, spec?.groupPriorityMinimum]),
      [
        ['v1.', 18_000],
        ['v1.apps', 17_800],
        ['v1.a.example', 1_000],
      ],
    );
  });
});
