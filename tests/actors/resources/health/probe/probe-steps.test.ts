// Which observations fail a probe.

import assert from 'node:assert/strict';
import {
  ingressStep,
  networkStep,
} from '../../../../../actors/resources/health/probe/probe-steps.ts';

describe('the steps of a probe', () => {
  it('fail when the network does, unless a policy forbids the connection', () => {
    const outcome = (why: string, isDeniedByPolicy: boolean): string =>
      networkStep({ name: 'service', target: 'it', why, isDeniedByPolicy }).outcome;
    assert.equal(outcome('', false), 'passed');
    assert.equal(outcome('timeout', false), 'failed');
    assert.equal(outcome('timeout', true), 'skipped');
  });

  it('fail for a closed Ingress port only on a node that serves Ingresses', () => {
    const closed = [{ port: 443, why: 'timeout' }];
    assert.equal(ingressStep('two', '192.0.2.1', [], true).outcome, 'passed');
    assert.equal(ingressStep('two', '192.0.2.1', closed, true).outcome, 'failed');
    assert.equal(ingressStep('two', '192.0.2.1', closed, false).outcome, 'warning');
  });
});
