// The condition of an APIService: why its server is or is not available, written only when that changes.

import assert from 'node:assert/strict';
import type { APIService } from '../../../../actors/kinds/apiregistration/api-service-fields.ts';
import type { ServiceResponse } from '../../../../actors/objects/routing/services/service-client.ts';
import { discoveryPath } from '../../../../actors/objects/routing/services/extension-server.ts';
import { withAvailability, verdictOn } from '../../../../actors/zone/aggregation/availability.ts';
import { failed, ok, SkeinError, type Result } from '../../../../runtime/index.ts';

const service = (group: string): APIService => ({
  spec: { group, version: 'v1', groupPriorityMinimum: 1, versionPriority: 1 },
});
const answered = (status: number): Result<ServiceResponse> =>
  ok({ status, headers: {}, body: Buffer.alloc(0) });
const refused = (why: string, reason?: string): Result<ServiceResponse> =>
  failed(new SkeinError('unavailable', why, reason === undefined ? {} : { reason }));

describe('the availability of an API server', () => {
  it('is probed at a path that every extension API server must serve', () => {
    assert.equal(discoveryPath(service('birds.example.com')), '/apis/birds.example.com/v1');
    assert.equal(discoveryPath(service('')), '/api/v1');
  });

  it('has the reasons of Kubernetes', () => {
    const reasonOf = (answer: Result<ServiceResponse>): string => {
      const { status, reason, message } = verdictOn('/apis/a/v1', answer);
      return `${status} ${reason}: ${message}`;
    };
    assert.equal(reasonOf(answered(200)), 'True Passed: all checks passed');
    assert.equal(
      reasonOf(answered(403)),
      'False FailedDiscoveryCheck: bad status from /apis/a/v1: 403',
    );
    assert.equal(
      reasonOf(refused('no answer within 5 s')),
      'False FailedDiscoveryCheck: failing or missing response from /apis/a/v1: no answer within 5 s',
    );
    assert.equal(reasonOf(refused('gone', 'ServiceNotFound')), 'False ServiceNotFound: gone');
  });

  it('is written when its status changes, and not when only the message differs', () => {
    const first = withAvailability(service('a.b'), verdictOn('/', refused('port 1')), 'noon');
    assert.equal(first.status?.conditions?.[0]?.lastTransitionTime, 'noon');
    assert.equal(withAvailability(first, verdictOn('/', refused('port 2')), 'one'), first);
    const there = withAvailability(first, verdictOn('/', answered(200)), 'two');
    assert.deepEqual(there.status?.conditions, [
      {
        type: 'Available',
        status: 'True',
        reason: 'Passed',
        message: 'all checks passed',
        lastTransitionTime: 'two',
      },
    ]);
  });
});
