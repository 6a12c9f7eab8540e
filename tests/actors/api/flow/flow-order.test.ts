// Which priority level a request belongs to, and how a zone's configuration changes that.

import assert from 'node:assert/strict';
import { createFlowOrder } from '../../../../actors/api/flow/flow-order.ts';
import { attributesOf } from '../../../../actors/api/authorization/attributes.ts';
import { parseRoute } from '../../../../actors/api/request/route.ts';
import { createFixture } from '../api-fixture.ts';

const FLOW = '/apis/flowcontrol.apiserver.k8s.io/v1';
const LEASE = '/apis/coordination.k8s.io/v1/namespaces/shop/leases/boss';
const AUTHENTICATED = 'system:authenticated';

const setUp = async () => {
  const fixture = await createFixture();
  const order = createFlowOrder(fixture.options.objects.view);
  const placeOf = (name: string, groups: readonly string[], path: string, limit = '500') => {
    const route = parseRoute('GET', path, new URLSearchParams());
    const asked = attributesOf(route, 'GET', new URLSearchParams());
    return order.placeOf({ name, groups }, asked, limit);
  };
  return { ...fixture, placeOf };
};

describe('the priority level and width of a request', () => {
  it('follows from the user and the request', async () => {
    const { placeOf } = await setUp();
    const levelOf = (groups: readonly string[], name = 'somebody', path = '/api/v1/pods') =>
      placeOf(name, groups, path).level;
    assert.equal(levelOf(['system:masters', AUTHENTICATED]), 'exempt');
    assert.equal(levelOf(['system:nodes', AUTHENTICATED]), 'system');
    assert.equal(
      levelOf(['system:nodes', AUTHENTICATED], 'a', '/api/v1/nodes/a/status'),
      'node-high',
    );
    const accounts = ['system:serviceaccounts', AUTHENTICATED];
    assert.equal(levelOf(accounts, 'system:serviceaccount:kube-system:dns'), 'workload-high');
    assert.equal(
      levelOf(accounts, 'system:serviceaccount:kube-system:dns', LEASE),
      'leader-election',
    );
    assert.equal(levelOf(accounts, 'system:serviceaccount:shop:web'), 'workload-low');
    assert.equal(levelOf([AUTHENTICATED]), 'global-default');
    assert.equal(levelOf(['system:unauthenticated']), 'global-default');
  });

  it('is wide for a list of everything, and none for health', async () => {
    const { placeOf } = await setUp();
    const widthOf = (path: string, limit?: string) =>
      placeOf('a', [AUTHENTICATED], path, limit).width;
    assert.equal(widthOf('/api/v1/pods'), 1);
    assert.equal(widthOf('/api/v1/pods', ''), 5);
    assert.equal(widthOf('/api/v1/namespaces/default/pods/a', ''), 1);
    assert.equal(widthOf('/readyz/ping'), 0);
  });

  it('changes with the FlowSchemas of the zone, and is reported in headers', async () => {
    const { ask, json, placeOf } = await setUp();
    const placeOfJobs = () =>
      placeOf('robot', [AUTHENTICATED], '/apis/batch/v1/namespaces/ci/jobs');
    const level = {
      metadata: { name: 'ci' },
      spec: { type: 'Limited', limited: { limitResponse: { type: 'Reject' } } },
    };
    const schema = {
      metadata: { name: 'ci' },
      spec: {
        priorityLevelConfiguration: { name: 'ci' },
        distinguisherMethod: { type: 'ByNamespace' },
        rules: [
          {
            subjects: [{ kind: 'User', user: { name: 'robot' } }],
            resourceRules: [
              { verbs: ['*'], apiGroups: ['batch'], resources: ['*'], namespaces: ['ci'] },
            ],
          },
        ],
      },
    };
    await json('POST', `${FLOW}/flowschemas`, schema);
    // Its level does not exist yet, so that the next schema counts.
    assert.equal(placeOfJobs().level, 'global-default');
    const made = await json('POST', `${FLOW}/prioritylevelconfigurations`, level);
    const { level: found, flow, headers } = placeOfJobs();
    assert.deepEqual([found, flow], ['ci', 'ci/robot/ci']);
    const { uid } = made['metadata'] as { uid: string };
    assert.equal(headers['x-kubernetes-pf-prioritylevel-uid'], uid);
    assert.equal(placeOf('robot', [AUTHENTICATED], '/apis/batch/v1/jobs').level, 'global-default');
    await ask('DELETE', `${FLOW}/flowschemas/ci`);
    assert.equal(placeOfJobs().level, 'global-default');
  });
});
