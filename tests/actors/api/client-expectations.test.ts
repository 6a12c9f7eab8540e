// What clients and manifests expect of any API server: 64-bit integers, Events with a time, descriptions, and more.

import assert from 'node:assert/strict';
import { listPieces, type ApiResponse } from '../../../actors/api/request/api-request.ts';
import type { JsonObject } from '../../../actors/api/request/json-object.ts';
import { printFrozen } from '../../../actors/api/watch/wire.ts';
import { componentStatuses } from '../../../actors/resources/health/component-statuses.ts';
import { dutyKey } from '../../../actors/zone/duties/duty.ts';
import type { Store } from '../../../consensus/index.ts';
import { withInt64Bounds } from '../../../runtime/index.ts';
import { createMemoryStore } from '../objects/memory-store.ts';
import { createFixture, deployment, pod } from './api-fixture.ts';

const PODS = '/api/v1/namespaces/default/pods';
const MERGE = { 'content-type': 'application/merge-patch+json' };
const [LARGEST, SMALLEST] = [String(2n ** 63n - 1n), String(-(2n ** 63n))];

function bytesOf(response: ApiResponse): Buffer {
  if (response.type === 'json') return Buffer.from(printFrozen(response.body as object));
  if (response.type === 'list') return Buffer.from([...listPieces(response)].join(''));
  if (response.type === 'pieces') return Buffer.concat([...response.chunks]);
  if (response.type === 'text') return Buffer.from(response.text);
  assert.ok(response.type === 'bytes');
  return Buffer.from(response.bytes);
}

const tolerating = (seconds: string): string =>
  JSON.stringify(pod('forever')).replace(
    '"spec":{',
    `$&"tolerations":[{"operator":"Exists","effect":"NoExecute","tolerationSeconds":${seconds}}],`,
  );

describe('a 64-bit integer', () => {
  for (const bound of [LARGEST, SMALLEST]) {
    it(`is read back as ${bound} in JSON and YAML, also after an update`, async () => {
      const { ask } = await createFixture();
      const created = await ask('POST', PODS, tolerating(bound));
      assert.deepEqual([created.status, created.headers['warning']], [201, undefined]);
      const labels = { metadata: { labels: { a: 'b' } } };
      assert.equal((await ask('PATCH', `${PODS}/forever`, labels, MERGE)).status, 200);
      for (const path of [PODS, `${PODS}?pretty=true`, `${PODS}/forever`]) {
        for (const accept of ['application/json', 'application/yaml']) {
          const text = bytesOf(await ask('GET', path, undefined, { accept })).toString();
          assert.match(text, new RegExp(`tolerationSeconds"?: ?${bound}\\b`), `${path} ${accept}`);
        }
      }
    });
  }

  it('is sent as the largest int64 in protobuf', async () => {
    const { ask } = await createFixture();
    await ask('POST', PODS, tolerating(LARGEST));
    const accept = 'application/vnd.kubernetes.protobuf';
    const bytes = bytesOf(await ask('GET', `${PODS}/forever`, undefined, { accept }));
    assert.ok(bytes.includes(Buffer.from('28ffffffffffffffff7f', 'hex')));
  });

  it('is stored as a number that Go can decode, and refused beyond the range', async () => {
    const { ask, options } = await createFixture();
    assert.equal((await ask('POST', PODS, tolerating(String(2n ** 64n)))).status, 400);
    await ask('POST', PODS, tolerating(LARGEST));
    const stored = options.objects.view.get('Pod', 'default', 'forever')?.spec?.tolerations?.[0];
    assert.ok(BigInt(JSON.stringify(stored?.tolerationSeconds)) <= BigInt(LARGEST));
  });

  it('may be the grace period of a pod that is deleted', async () => {
    const { ask, json } = await createFixture();
    const spec = `$&"nodeName":"n1","terminationGracePeriodSeconds":${LARGEST},`;
    await ask('POST', PODS, JSON.stringify(pod('slow')).replace('"spec":{', spec));
    const { metadata } = await json('DELETE', `${PODS}/slow`);
    assert.equal((metadata as JsonObject)['deletionTimestamp'], '9999-12-31T00:00:00Z');
  });

  it('stays as it is inside a string', () => {
    const texts = ['9223372036854776000', '\\', '":9223372036854775000,'];
    assert.equal(
      withInt64Bounds(JSON.stringify([...texts, 2 ** 63])),
      `${JSON.stringify(texts).slice(0, -1)},${LARGEST}]`,
    );
  });
});

describe('a patch of the scale', () => {
  it('may name the kind of the workload, but no other', async () => {
    const { ask, json } = await createFixture();
    const path = '/apis/apps/v1/namespaces/default/deployments';
    await ask('POST', path, deployment('web'));
    const patch = (kind: string) =>
      json('PATCH', `${path}/web/scale`, { kind, spec: { replicas: 3 } }, MERGE);
    assert.equal((await patch('Pod'))['code'], 400);
    const { kind, spec } = await patch('Deployment');
    assert.deepEqual([kind, spec], ['Scale', { replicas: 3 }]);
  });
});

describe('an Event with only the older timestamps', () => {
  it('has an eventTime in events.k8s.io, which a patch there does not store', async () => {
    const { ask, json } = await createFixture();
    const core = '/api/v1/namespaces/default/events';
    const newer = '/apis/events.k8s.io/v1/namespaces/default/events';
    const involvedObject = { kind: 'Pod', namespace: 'default', name: 'p' };
    const firstTimestamp = '2026-01-02T03:04:05Z';
    await ask('POST', core, { metadata: { name: 'e' }, involvedObject, firstTimestamp });
    const [listed] = (await json('GET', newer))['items'] as readonly JsonObject[];
    assert.equal(listed?.['eventTime'], '2026-01-02T03:04:05.000000Z');
    const labels = { metadata: { labels: { a: 'b' } } };
    assert.equal((await ask('PATCH', `${newer}/e`, labels, MERGE)).status, 200);
    assert.equal((await json('GET', `${core}/e`))['eventTime'] ?? null, null);
  });
});

describe('an autoscaler of autoscaling/v1', () => {
  it('is applied, changed and stored like one of autoscaling/v2', async () => {
    const { json } = await createFixture();
    const pathIn = (version: string): string =>
      `/apis/autoscaling/${version}/namespaces/default/horizontalpodautoscalers/web`;
    const scaleTargetRef = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' };
    for (const share of [50, 70]) {
      const spec = {
        scaleTargetRef,
        minReplicas: 1,
        maxReplicas: 3,
        targetCPUUtilizationPercentage: share,
      };
      const body = {
        apiVersion: 'autoscaling/v1',
        kind: 'HorizontalPodAutoscaler',
        metadata: { name: 'web' },
        spec,
      };
      const headers = { 'content-type': 'application/apply-patch+yaml' };
      const applied = await json('PATCH', `${pathIn('v1')}?fieldManager=me`, body, headers);
      assert.deepEqual([applied['apiVersion'], applied['spec']], ['autoscaling/v1', spec]);
      assert.match(
        JSON.stringify(await json('GET', pathIn('v2'))),
        new RegExp(`"averageUtilization":${share}`),
      );
    }
  });
});

describe('componentstatuses', () => {
  it('are healthy while the zone has a leader and their duty is held', async () => {
    const records = createMemoryStore();
    records.apply({
      compare: [],
      success: [{ type: 'put', key: dutyKey('scheduler'), value: '' }],
    });
    let leader: string | undefined = 'a';
    const status = (() => ({ leader })) as Store['status'];
    const { json } = await createFixture({ extras: [componentStatuses({ ...records, status })] });
    const accept = 'application/json;as=Table;v=v1;g=meta.k8s.io';
    const rows = async (): Promise<readonly string[]> => {
      const table = await json('GET', '/api/v1/componentstatuses', undefined, { accept });
      return (table['rows'] as { cells: string[] }[]).map(({ cells }) =>
        cells.slice(0, 2).join(' '),
      );
    };
    assert.deepEqual(await rows(), [
      'controller-manager Unhealthy',
      'etcd-0 Healthy',
      'scheduler Healthy',
    ]);
    leader = undefined;
    assert.ok((await rows()).every((row) => row.endsWith('Unhealthy')));
    assert.equal((await json('GET', '/api/v1/componentstatuses/other'))['code'], 404);
  });
});

describe('the OpenAPI document', () => {
  it('describes kinds and their fields', async () => {
    const { ask } = await createFixture();
    const document = bytesOf(await ask('GET', '/openapi/v3/api/v1')).toString();
    type Schema = { description: string; properties: Record<string, Schema> };
    const { schemas } = (
      JSON.parse(document) as { components: { schemas: Record<string, Schema> } }
    ).components;
    assert.match(
      schemas['io.k8s.api.core.v1.Pod']!.description,
      /^Pod is a collection of containers/,
    );
    const { restartPolicy, dnsPolicy } = schemas['io.k8s.api.core.v1.PodSpec']!.properties;
    assert.match(restartPolicy!.description, /One of Always, OnFailure, Never/);
    assert.match(dnsPolicy!.description, /Defaults to "ClusterFirst"/);
    const renamedByGenerator = schemas['io.k8s.api.core.v1.LimitRangeItem']!.properties['default'];
    assert.match(renamedByGenerator!.description, /^Default resource requirement/);
  });
});

describe('a negative grace period', () => {
  it('becomes one second, when a pod is created and when it is updated', async () => {
    const { json } = await createFixture();
    const spec = { terminationGracePeriodSeconds: -1 };
    const sent = JSON.stringify(pod('hasty')).replace(
      '"spec":{',
      '$&"terminationGracePeriodSeconds":-1,',
    );
    const graceOf = (object: JsonObject): unknown =>
      (object['spec'] as JsonObject)['terminationGracePeriodSeconds'];
    assert.equal(graceOf(await json('POST', PODS, sent)), 1);
    assert.equal(graceOf(await json('PATCH', `${PODS}/hasty`, { spec }, MERGE)), 1);
  });
});

describe('an update without the resourceVersion that its kind requires', () => {
  it('is answered with 404 if the object does not exist, and otherwise with 422', async () => {
    const { ask } = await createFixture();
    const path = '/apis/node.k8s.io/v1/runtimeclasses';
    const body = { metadata: { name: 'small' }, handler: 'runc' };
    assert.equal((await ask('PUT', `${path}/small`, body)).status, 404);
    assert.equal((await ask('POST', path, body)).status, 201);
    assert.equal((await ask('PUT', `${path}/small`, body)).status, 422);
  });
});
