// Webhooks see writes as Kubernetes presents them, mutate them in order, and reject them with their own messages.

import assert from 'node:assert/strict';
import type { JsonObject } from '../../../actors/api/request/json-object.ts';
import { bodyOf } from '../../../actors/api/request/api-request.ts';
import { deployment, pod } from '../api/api-fixture.ts';
import {
  createAdmissionFixture,
  patchOf,
  ruleFor,
  warningsIn,
  webhook,
} from './admission-fixture.ts';

const PODS = '/api/v1/namespaces/default/pods';
const DEPLOYMENTS = '/apis/apps/v1/namespaces/default/deployments';
const [MUTATING, VALIDATING] = ['mutatingwebhookconfigurations', 'validatingwebhookconfigurations'];
const merge = { 'content-type': 'application/merge-patch+json' };

const labelled = (name: string, value: string): JsonObject =>
  patchOf([{ op: 'add', path: `/metadata/labels/${name}`, value }]);
const labelsOf = (object: unknown): JsonObject =>
  (object as { metadata: { labels: JsonObject } }).metadata.labels;
const containersOf = (object: unknown): readonly JsonObject[] =>
  (object as { spec: { containers: JsonObject[] } }).spec.containers;

describe('a mutating webhook', () => {
  it('adds a container, which gets its defaults and has no field manager', async () => {
    const seen: JsonObject[] = [];
    const { json, configure } = await createAdmissionFixture({
      'inject.example.com': () =>
        patchOf([{ op: 'add', path: '/spec/containers/-', value: { name: 'side', image: 'a' } }]),
      'check.example.com': (request) => {
        seen.push(request);
        return { allowed: true };
      },
    });
    await configure(MUTATING, 'inject', { webhooks: [webhook('inject.example.com')] });
    await configure(VALIDATING, 'check', { webhooks: [webhook('check.example.com')] });
    const made = await json('POST', `${PODS}?fieldManager=me`, pod('a'));
    assert.deepEqual(
      containersOf(made).map(({ name, imagePullPolicy }) => [name, imagePullPolicy]),
      [
        ['main', 'Always'],
        ['side', 'Always'],
      ],
    );
    const [entry] = (made as { metadata: { managedFields: JsonObject[] } }).metadata.managedFields;
    assert.doesNotMatch(JSON.stringify(entry!['fieldsV1']), /side/);
    const [{ object, userInfo, ...request }] = seen as [JsonObject];
    assert.equal(containersOf(object).length, 2);
    assert.deepEqual(userInfo, {
      username: 'admin',
      groups: ['system:masters', 'system:authenticated'],
      extra: {},
    });
    delete request['uid'];
    assert.deepEqual(request, {
      kind: { group: '', version: 'v1', kind: 'Pod' },
      resource: { group: '', version: 'v1', resource: 'pods' },
      requestKind: { group: '', version: 'v1', kind: 'Pod' },
      requestResource: { group: '', version: 'v1', resource: 'pods' },
      name: 'a',
      namespace: 'default',
      operation: 'CREATE',
      dryRun: false,
      options: { kind: 'CreateOptions', apiVersion: 'meta.k8s.io/v1', fieldManager: 'me' },
      oldObject: null,
    });
  });

  it('adds what a rule misses, and is refused with that rule if it does not', async () => {
    const { json, configure } = await createAdmissionFixture({
      'name.example.com': ({ name }) =>
        name === 'bare'
          ? { allowed: true }
          : patchOf([
              { op: 'add', path: '/spec/template/metadata', value: { labels: { app: 'a' } } },
            ]),
    });
    const rules = [ruleFor('deployments', 'CREATE', 'UPDATE')];
    await configure(MUTATING, 'name', { webhooks: [webhook('name.example.com', { rules })] });
    const bare = (name: string): JsonObject => {
      const { spec, ...rest } = deployment('a');
      const { template, ...more } = spec as { template: JsonObject };
      return {
        ...rest,
        metadata: { name },
        spec: { ...more, template: { spec: template['spec'] } },
      };
    };
    const refused = await json('POST', DEPLOYMENTS, bare('bare'));
    assert.match(String(refused['message']), /`selector` does not match template `labels`/);
    const made = await json('POST', DEPLOYMENTS, bare('a'));
    assert.equal(made['kind'], 'Deployment', JSON.stringify(made));
  });

  it('is called in the order of names, and reinvoked after others if it asks for that', async () => {
    const again = { reinvocationPolicy: 'IfNeeded' };
    const { json, configure, asked } = await createAdmissionFixture({
      'a.example.com': ({ object }) => labelled('seen', Object.keys(labelsOf(object)).join('-')),
      'b.example.com': () => labelled('b', 'yes'),
      'c.example.com': () => ({ allowed: true }),
    });
    await configure(MUTATING, 'z', { webhooks: [webhook('c.example.com', again)] });
    await configure(MUTATING, 'b', {
      webhooks: [webhook('a.example.com', again), webhook('b.example.com')],
    });
    const made = await json('POST', PODS, pod('a'));
    assert.deepEqual(
      asked.map((line) => line[0]),
      ['a', 'b', 'c', 'a', 'c'],
    );
    assert.deepEqual(labelsOf(made), { app: 'a', b: 'yes', seen: 'app-seen-b' });
  });

  it('mutates updates and the number of replicas', async () => {
    const { json, configure, asked } = await createAdmissionFixture({
      'few.example.com': ({ subResource }) =>
        subResource === 'scale'
          ? patchOf([{ op: 'replace', path: '/spec/replicas', value: 2 }])
          : patchOf([{ op: 'add', path: '/metadata/annotations', value: { few: 'yes' } }]),
    });
    const rules = [ruleFor('deployments/*', 'UPDATE')];
    await configure(MUTATING, 'few', { webhooks: [webhook('few.example.com', { rules })] });
    await json('POST', DEPLOYMENTS, deployment('a'));
    const patch = { metadata: { labels: { a: 'b' } } };
    const changed = await json('PATCH', `${DEPLOYMENTS}/a`, patch, merge);
    const { annotations } = changed['metadata'] as { annotations: JsonObject };
    assert.deepEqual(annotations, { few: 'yes' });
    const scale = await json('PATCH', `${DEPLOYMENTS}/a/scale`, { spec: { replicas: 9 } }, merge);
    assert.deepEqual(scale['spec'], { replicas: 2 });
    assert.deepEqual(asked, [
      'few.example.com UPDATE deployments',
      'few.example.com UPDATE deployments/scale',
    ]);
  });
});

describe('a validating webhook', () => {
  it('refuses with its own code and message, and warns', async () => {
    const { ask, configure } = await createAdmissionFixture({
      'no.example.com': ({ operation }) => ({
        allowed: operation !== 'DELETE',
        status: { code: 403, reason: 'Forbidden', message: 'it is loved' },
        warnings: ['mind the pod'],
      }),
    });
    const rules = [ruleFor('pods', '*')];
    await configure(VALIDATING, 'no', { webhooks: [webhook('no.example.com', { rules })] });
    const made = await ask('POST', PODS, pod('a'));
    assert.equal(made.status, 201);
    assert.ok(warningsIn(made.headers).includes('mind the pod'));
    const refused = await ask('DELETE', `${PODS}/a`);
    const { message, reason } = bodyOf(refused) as JsonObject;
    assert.equal(message, 'admission webhook "no.example.com" denied the request: it is loved');
    assert.deepEqual([refused.status, reason], [403, 'Forbidden']);
  });

  it('that fails refuses, or lets pass where it may', async () => {
    const wrongs: readonly (readonly [JsonObject | string | undefined, string])[] = [
      [
        undefined,
        'failed to call webhook: Post "https://127.0.0.1/lost.example.com?timeout=10s": ' +
          'context deadline exceeded: no answer within 10 s',
      ],
      ['<html>', 'received invalid webhook response: it is not JSON'],
      [{ uid: 'x', allowed: true }, 'received invalid webhook response: expected response.uid='],
      [
        patchOf([{ op: 'remove', path: '/spec' }]),
        'received invalid webhook response: validating webhook may not return response.patch',
      ],
    ];
    let wrong: JsonObject | string | undefined;
    const hooks = { 'lost.example.com': () => wrong };
    const { json, configure, clock } = await createAdmissionFixture(hooks);
    const path = (await configure(VALIDATING, 'lost', { webhooks: [webhook('lost.example.com')] }))[
      'metadata'
    ] as { resourceVersion: string };
    for (const [answer, words] of wrongs) {
      wrong = answer;
      const { message, code } = await json('POST', PODS, pod('a'));
      const start = 'Internal error occurred: failed calling webhook "lost.example.com": ';
      assert.ok(String(message).startsWith(start + words), String(message));
      assert.equal(code, 500);
    }
    const lenient = [webhook('lost.example.com', { failurePolicy: 'Ignore' })];
    const next = { metadata: { name: 'lost', ...path }, webhooks: lenient };
    const target = `/apis/admissionregistration.k8s.io/v1/${VALIDATING}/lost`;
    assert.equal((await json('PUT', target, next))['kind'], 'ValidatingWebhookConfiguration');
    assert.equal((await json('POST', PODS, pod('a')))['kind'], 'Pod');
    await clock.advance(0);
  });

  it('comes and goes together with many others', async () => {
    const { json, configure } = await createAdmissionFixture({});
    const names = Array.from({ length: 12 }, (_, index) => `hook-${index}`);
    const rules = [ruleFor('pods', '*')];
    await Promise.all(
      names.map((name) =>
        configure(VALIDATING, name, { webhooks: [webhook(`${name}.example.com`, { rules })] }),
      ),
    );
    const all = `/apis/admissionregistration.k8s.io/v1/${VALIDATING}`;
    const gone = await json('DELETE', all);
    assert.equal((gone['items'] as JsonObject[]).length, names.length);
    assert.deepEqual((await json('GET', all))['items'], []);
  });

  it('sees only what its rules, selectors and conditions name', async () => {
    const hooks = { 'few.example.com': () => ({ allowed: true }) };
    const { json, configure, asked } = await createAdmissionFixture(hooks);
    const parts = {
      rules: [ruleFor('*', 'CREATE')],
      objectSelector: { matchLabels: { watched: 'yes' } },
      matchConditions: [
        { name: 'a', expression: 'request.userInfo.username == "admin"' },
        { name: 'b', expression: 'object.metadata.name != "c"' },
      ],
    };
    await configure(VALIDATING, 'few', { webhooks: [webhook('few.example.com', parts)] });
    const watched = (name: string): JsonObject => ({
      metadata: { name, labels: { watched: 'yes' } },
    });
    const configMaps = '/api/v1/namespaces/default/configmaps';
    await json('POST', configMaps, { metadata: { name: 'a' } });
    await json('POST', configMaps, watched('b'));
    await json('POST', configMaps, watched('c'));
    await json('POST', `/apis/admissionregistration.k8s.io/v1/${MUTATING}`, watched('d'));
    assert.deepEqual(asked, ['few.example.com CREATE configmaps']);
  });

  it('sees the version that it asks for, whichever is written', async () => {
    const seen: unknown[] = [];
    const { json, configure } = await createAdmissionFixture({
      'scale.example.com': ({ kind, requestKind, object }) => {
        seen.push(kind, requestKind, (object as { spec: JsonObject }).spec);
        return { allowed: true };
      },
    });
    const rules = [{ ...ruleFor('horizontalpodautoscalers', 'CREATE'), apiVersions: ['v1'] }];
    await configure(VALIDATING, 'scale', { webhooks: [webhook('scale.example.com', { rules })] });
    const scaleTargetRef = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'a' };
    const resource = { name: 'cpu', target: { type: 'Utilization', averageUtilization: 50 } };
    await json('POST', '/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers', {
      metadata: { name: 'a' },
      spec: { scaleTargetRef, maxReplicas: 3, metrics: [{ type: 'Resource', resource }] },
    });
    const kind = { group: 'autoscaling', kind: 'HorizontalPodAutoscaler' };
    assert.deepEqual(seen, [
      { ...kind, version: 'v1' },
      { ...kind, version: 'v2' },
      { scaleTargetRef, minReplicas: 1, maxReplicas: 3, targetCPUUtilizationPercentage: 50 },
    ]);
  });

  it('that hangs blocks no other write, not even under a pod quota', async () => {
    let free = (): void => undefined;
    const hangs = new Promise<void>((resolve) => (free = resolve));
    const { json, configure, gateway } = await createAdmissionFixture({
      'slow.example.com': async () => {
        await hangs;
        return { allowed: true };
      },
    });
    const objectSelector = { matchLabels: { app: 'slow' } };
    await configure(VALIDATING, 'slow', {
      webhooks: [webhook('slow.example.com', { objectSelector })],
    });
    const quota = { metadata: { name: 'q' }, spec: { hard: { pods: '5' } } };
    await json('POST', '/api/v1/namespaces/default/resourcequotas', quota);
    const slow = json('POST', PODS, pod('slow'));
    assert.equal((await json('POST', PODS, pod('fast')))['kind'], 'Pod');
    assert.equal(gateway.counters().seated, 0);
    free();
    assert.equal((await slow)['kind'], 'Pod');
  });
});
