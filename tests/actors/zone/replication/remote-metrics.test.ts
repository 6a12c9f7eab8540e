// How the pods of other zones enter an autoscaler's proposal.

import { equal } from 'node:assert/strict';
import { podMetrics } from '../../../../actors/zone/replication/autoscaling/pod-metrics.ts';
import {
  metricsReport,
  withRemoteMetrics,
} from '../../../../actors/zone/replication/autoscaling/remote-metrics.ts';
import { proposeReplicas } from '../../../../actors/zone/replication/autoscaling/replica-proposal.ts';
import type { ScaleTarget } from '../../../../actors/zone/replication/autoscaling/scale-target.ts';
import { NOT_MEASURED } from '../../../../actors/zone/replication/autoscaling/target-measurement.ts';
import { testDeployment } from './cluster.ts';

const target = { kind: { id: 'Deployment' }, object: testDeployment('web', 4) } as ScaleTarget;
const counts = JSON.stringify({ generation: 1, replicas: 2, updated: 2, ready: 2, available: 2 });
const records = {
  get: (key: string) => ({
    key,
    value: counts,
    createRevision: 1,
    modRevision: 1,
    version: 1,
    lease: 0,
  }),
};

const pod = (name: string, memoryBytes: number) => ({
  name,
  phase: 'Running',
  containers: [],
  usage: {
    takenAtMs: 0,
    windowMs: 0,
    containers: [{ name: 'main', cpuNanoCores: 0, memoryBytes }],
  },
});

/** The size for a target of 100 bytes, if two pods in the office use `bytes` each and two in Paris are not measured. */
function proposed(bytes: number): unknown {
  const report = metricsReport.parse({ pods: [pod('a', bytes), pod('b', bytes)], exported: [] });
  const others = {
    responses: new Map([['office', report]]),
    missing: ['paris'],
  };
  const { usages, remotePods: pods = [] } = withRemoteMetrics(
    NOT_MEASURED,
    target,
    records,
    others,
  );
  const measure = { resource: 'memory' };
  const proposal = proposeReplicas({
    measure,
    target: { type: 'average', value: 100 },
    tolerance: { up: 0.1, down: 0.1 },
    replicas: 4,
    pods,
    metrics: podMetrics(pods, usages, measure),
    nowMs: 0,
  });
  return typeof proposal === 'string' ? proposal : proposal.replicas;
}

describe('the pods of a zone that reports no metrics', () => {
  it('count as idle for scaling up and as busy for scaling down, if the zone does not respond', () => {
    equal(proposed(150), 4);
    equal(proposed(300), 6);
    equal(proposed(10), 3);
  });
});
