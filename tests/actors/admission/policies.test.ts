// CEL admission policies deny, warn, audit and mutate, according to their bindings and parameters.

import assert from 'node:assert/strict';
import { bodyOf } from '../../../actors/api/request/api-request.ts';
import type { JsonObject } from '../../../actors/api/request/json-object.ts';
import { AUDIT_VERSION } from '../../../actors/api/audit/audit-policy.ts';
import type { AuditEvent } from '../../../actors/api/audit/audit-event.ts';
import { deployment, pod } from '../api/api-fixture.ts';
import { createAdmissionFixture, ruleFor, warningsIn } from './admission-fixture.ts';

const DEPLOYMENTS = '/apis/apps/v1/namespaces/default/deployments';
const PODS = '/api/v1/namespaces/default/pods';
const [VALIDATING, MUTATING] = ['validatingadmissionpolicies', 'mutatingadmissionpolicies'];
const bindingsOf = (plural: string): string => plural.replace('policies', 'policybindings');

const matchConstraints = { resourceRules: [ruleFor('deployments', 'CREATE', 'UPDATE')] };

describe('a validating policy', () => {
  it('evaluates parameters and variables, and refuses with its own message', async () => {
    const { json, configure } = await createAdmissionFixture();
    await configure(VALIDATING, 'few', {
      spec: {
        matchConstraints,
        paramKind: { apiVersion: 'v1', kind: 'ConfigMap' },
        variables: [{ name: 'most', expression: 'int(params.data.most)' }],
        validations: [
          {
            expression: 'object.spec.replicas <= variables.most',
            messageExpression: '"at most " + string(variables.most) + " copies"',
            reason: 'Forbidden',
          },
        ],
      },
    });
    const paramRef = { name: 'few', parameterNotFoundAction: 'Deny' };
    await configure(bindingsOf(VALIDATING), 'all', {
      spec: { policyName: 'few', paramRef, validationActions: ['Deny'] },
    });
    const start =
      "deployments.apps \"a\" is forbidden: ValidatingAdmissionPolicy 'few' with binding 'all' denied request: ";
    const missing = await json('POST', DEPLOYMENTS, deployment('a', 4));
    assert.equal(
      missing['message'],
      `${start}failed to configure binding: no params found for policy binding with \`Deny\` parameterNotFoundAction`,
    );
    const params = { metadata: { name: 'few' }, data: { most: '3' } };
    await json('POST', '/api/v1/namespaces/default/configmaps', params);
    const refused = await json('POST', DEPLOYMENTS, deployment('a', 4));
    assert.equal(refused['message'], `${start}at most 3 copies`);
    assert.deepEqual([refused['reason'], refused['code']], ['Forbidden', 403]);
    const copy = (replicas: number): JsonObject => ({
      ...deployment('a', replicas),
      metadata: { name: 'a', resourceVersion: '7' },
    });
    assert.equal((await json('POST', DEPLOYMENTS, copy(4)))['code'], 403);
    assert.equal((await json('POST', DEPLOYMENTS, copy(3)))['code'], 400);
    assert.equal((await json('POST', DEPLOYMENTS, deployment('a', 3)))['kind'], 'Deployment');
    assert.equal((await json('POST', DEPLOYMENTS, deployment('a', 4)))['code'], 403);
    assert.equal((await json('POST', DEPLOYMENTS, deployment('a', 3)))['code'], 409);
  });

  it('only warns and audits if its binding says so', async () => {
    const events: AuditEvent[] = [];
    const policy = { apiVersion: AUDIT_VERSION, kind: 'Policy', rules: [{ level: 'Metadata' }] };
    const audit = {
      policy: policy as never,
      write: (event: AuditEvent) => void events.push(event),
    };
    const { ask, configure } = await createAdmissionFixture({}, { audit });
    await configure(VALIDATING, 'named', {
      spec: {
        matchConstraints,
        validations: [{ expression: 'has(object.metadata.labels)', message: 'give it labels' }],
        auditAnnotations: [{ key: 'who', valueExpression: 'request.userInfo.username' }],
      },
    });
    const validationActions = ['Warn', 'Audit'];
    await configure(bindingsOf(VALIDATING), 'all', {
      spec: { policyName: 'named', validationActions },
    });
    const made = await ask('POST', DEPLOYMENTS, deployment('a'));
    assert.equal(made.status, 201);
    assert.deepEqual(warningsIn(made.headers), [
      "Validation failed for ValidatingAdmissionPolicy 'named' with binding 'all': give it labels",
    ]);
    const { annotations } = events.at(-1) as unknown as { annotations: Record<string, string> };
    assert.equal(annotations['named/who'], 'admin');
    const failure = annotations['validation.policy.admission.k8s.io/validation_failure'];
    assert.deepEqual(JSON.parse(failure!), [
      {
        message: 'give it labels',
        policy: 'named',
        binding: 'all',
        expressionIndex: 0,
        validationActions,
      },
    ]);
  });

  it('asks for rights, and sees what is deleted and where', async () => {
    const { ask, json, configure } = await createAdmissionFixture();
    await configure(VALIDATING, 'kept', {
      spec: {
        matchConstraints: { resourceRules: [ruleFor('pods', 'DELETE')] },
        validations: [
          {
            expression:
              'oldObject.metadata.name != "kept" || namespaceObject.metadata.name != "default" || ' +
              'authorizer.group("").resource("nodes").check("delete").allowed() && request.dryRun',
          },
        ],
      },
    });
    await configure(bindingsOf(VALIDATING), 'all', {
      spec: { policyName: 'kept', validationActions: ['Deny'] },
    });
    for (const name of ['kept', 'free']) await json('POST', PODS, pod(name));
    const refused = await ask('DELETE', `${PODS}/kept`);
    assert.equal(refused.status, 422);
    assert.match(
      String((bodyOf(refused) as JsonObject)['message']),
      /failed expression: oldObject/,
    );
    assert.equal((await ask('DELETE', `${PODS}/kept?dryRun=All`)).status, 200);
    assert.equal((await ask('DELETE', `${PODS}/free`)).status, 200);
  });
});

describe('a mutating policy', () => {
  const mutations = [
    {
      patchType: 'ApplyConfiguration',
      applyConfiguration: {
        expression:
          'Object{spec: Object.spec{template: Object.spec.template{spec: Object.spec.template.spec{' +
          'containers: [Object.spec.template.spec.containers{name: "main", image: "other"}]}}}}',
      },
    },
    {
      patchType: 'JSONPatch',
      jsonPatch: {
        expression:
          '[JSONPatch{op: "add", path: "/metadata/labels", value: {"copies": string(object.spec.replicas)}}]',
      },
    },
  ];

  it('merges configurations and applies patches', async () => {
    const { json, configure } = await createAdmissionFixture();
    const spec = { matchConstraints, reinvocationPolicy: 'Never', mutations };
    await configure(MUTATING, 'other', { spec });
    await configure(bindingsOf(MUTATING), 'all', { spec: { policyName: 'other' } });
    const made = await json('POST', DEPLOYMENTS, deployment('a', 2));
    const { metadata, spec: wanted } = made as {
      metadata: { labels: JsonObject };
      spec: { template: { spec: { containers: JsonObject[] } } };
    };
    assert.deepEqual(metadata.labels, { copies: '2' });
    const [{ name, image, command }] = wanted.template.spec.containers as [JsonObject];
    assert.deepEqual([name, image, command], ['main', 'other', ['sleep', '1']]);
  });

  it('says what is wrong with a change', async () => {
    const { json, configure } = await createAdmissionFixture();
    const expression = 'Object{spec: Object.wrong{replicas: 1}}';
    const wrong = { patchType: 'ApplyConfiguration', applyConfiguration: { expression } };
    const spec = { matchConstraints, reinvocationPolicy: 'Never', mutations: [wrong] };
    await configure(MUTATING, 'wrong', { spec });
    await configure(bindingsOf(MUTATING), 'all', { spec: { policyName: 'wrong' } });
    const { message } = await json('POST', DEPLOYMENTS, deployment('a'));
    assert.match(
      String(message),
      /^policy 'wrong' with binding 'all' denied request: .*unexpected type name "Object.wrong", expected "Object.spec"/,
    );
  });
});
