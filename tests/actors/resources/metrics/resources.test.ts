// metrics.k8s.io as clients see it: discovery, objects, selectors, tables, refusals.

import assert from 'node:assert/strict';
import { describe, it } from 'mocha';
import type { JsonObject } from '../../../../actors/api/request/json-object.ts';
import { metricsResources } from '../../../../actors/resources/metrics/resources.ts';
import { createObjects } from '../../../../actors/objects/store/object-store.ts';
import type { NodeUsage } from '../../../../actors/objects/metrics/node-usage.ts';
import { createFixture, pod } from '../../api/api-fixture.ts';
import { createMemoryStore } from '../../objects/memory-store.ts';

const MIB = 1024 ** 2;
const ROOT = '/apis/metrics.k8s.io/v1beta1';

/** Two nodes, of which one answers; a pod on each, and one that is bound nowhere. */
async function world() {
  const store = createMemoryStore();
  const { view } = createObjects(store);
  const usages = new Map<string, NodeUsage>();
  const asked: string[] = [];
  const of = async (nodes: readonly string[]) => {
    asked.push(...nodes);
    return usages;
  };
  const extras = metricsResources({ view, usage: { of } });
  const fixture = await createFixture({ store, extras });
  const { json } = fixture;
  await json('POST', '/api/v1/namespaces', { metadata: { name: 'default' } });
  for (const name of ['n1', 'n2']) {
    await json('POST', '/api/v1/nodes', { metadata: { name, labels: { rack: name } } });
  }
  const pods = '/api/v1/namespaces/default/pods';
  const spec = { containers: [{ name: 'main', image: 'none' }] };
  const made = await json('POST', pods, pod('web', { spec: { ...spec, nodeName: 'n1' } }));
  await json('POST', pods, pod('far', { spec: { ...spec, nodeName: 'n2' } }));
  await json('POST', pods, pod('new', { spec }));
  const { uid } = made['metadata'] as { uid: string };
  const used = (name: string) => ({
    podUid: uid,
    name,
    cpuNanoCores: 12_345_678,
    memoryBytes: 3 * MIB,
  });
  usages.set('n1', {
    takenAtMs: Date.UTC(2026, 0, 1),
    windowMs: 10_000,
    node: { cpuNanoCores: 1.5e9, memoryBytes: 700 * MIB },
    pods: new Map([[uid, [used('main'), used('side')]]]),
  });
  return { ...fixture, asked };
}

const namesOf = (list: JsonObject): readonly unknown[] =>
  (list['items'] as { metadata: { name: string } }[]).map(({ metadata }) => metadata.name);

describe('metrics.k8s.io', () => {
  it('is discovered as a group of its own', async () => {
    const { json } = await world();
    const groups = (await json('GET', '/apis'))['groups'] as { name: string }[];
    assert.ok(groups.some(({ name }) => name === 'metrics.k8s.io'));
    const resources = (await json('GET', ROOT))['resources'] as JsonObject[];
    assert.deepEqual(
      resources.map(({ name, kind, namespaced, verbs }) => [name, kind, namespaced, verbs]),
      [
        ['nodes', 'NodeMetrics', false, ['get', 'list']],
        ['pods', 'PodMetrics', true, ['get', 'list']],
      ],
    );
  });

  it('reports current usage, for the nodes that answer', async () => {
    const { json } = await world();
    const nodes = await json('GET', `${ROOT}/nodes`);
    assert.equal(nodes['kind'], 'NodeMetricsList');
    assert.deepEqual(nodes['items'], [
      {
        kind: 'NodeMetrics',
        apiVersion: 'metrics.k8s.io/v1beta1',
        metadata: {
          name: 'n1',
          labels: { rack: 'n1' },
          creationTimestamp: '2026-01-01T00:00:00Z',
        },
        timestamp: '2026-01-01T00:00:00Z',
        window: '10.000s',
        usage: { cpu: '1500m', memory: '700Mi' },
      },
    ]);
    const web = await json('GET', `${ROOT}/namespaces/default/pods/web`);
    assert.equal(web['kind'], 'PodMetrics');
    const usage = { cpu: '12345678n', memory: '3Mi' };
    assert.deepEqual(web['containers'], [
      { name: 'main', usage },
      { name: 'side', usage },
    ]);
  });

  it('asks only the nodes of the pods that are selected', async () => {
    const { json, asked } = await world();
    assert.deepEqual(namesOf(await json('GET', `${ROOT}/pods?labelSelector=app=web`)), ['web']);
    assert.deepEqual(asked, ['n1']);
    const here = `${ROOT}/namespaces/default/pods?fieldSelector=metadata.name=far`;
    assert.deepEqual(namesOf(await json('GET', here)), []);
    assert.deepEqual(asked, ['n1', 'n2']);
    assert.deepEqual(namesOf(await json('GET', `${ROOT}/namespaces/other/pods`)), []);
    assert.equal((await json('GET', `${ROOT}/nodes?labelSelector=!!`))['code'], 400);
  });

  it('is shown as a table with sums', async () => {
    const { json } = await world();
    const accept = 'application/json;as=Table;v=v1;g=meta.k8s.io';
    const table = await json('GET', `${ROOT}/pods`, undefined, { accept });
    const [row] = table['rows'] as { cells: unknown[] }[];
    assert.deepEqual(row!.cells, ['web', '26m', '6Mi', '10.000s']);
  });

  it('finds nothing that does not exist or is not measured, and accepts no writes', async () => {
    const { json } = await world();
    const missing = await json('GET', `${ROOT}/namespaces/default/pods/none`);
    assert.deepEqual(
      [missing['code'], missing['message']],
      [404, 'pods.metrics.k8s.io "none" not found'],
    );
    assert.equal((await json('GET', `${ROOT}/namespaces/default/pods/new`))['code'], 404);
    assert.equal((await json('GET', `${ROOT}/pods/web`))['code'], 404);
    assert.equal((await json('DELETE', `${ROOT}/nodes/n1`))['code'], 405);
  });
});
