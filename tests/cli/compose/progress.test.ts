// When a service counts as started, ready or failed during a deployment.

import assert from 'node:assert/strict';
import type { ContainerStatus, Pod } from 'kubernetes-types/core/v1.d.ts';
import {
  completionWarning,
  crashWarning,
  isDownAfterCrash,
} from '../../../cli/compose/deploy/summary.ts';
import { assessProgress, type Observation } from '../../../cli/compose/deploy/progress.ts';

const workloadOf = (kind: string, status: Record<string, unknown>): Observation['workload'] => ({
  apiVersion: 'apps/v1',
  kind,
  metadata: { name: 'web' },
  spec: { replicas: 1 },
  status,
});

const podOf = (container: Partial<ContainerStatus>): Pod => ({
  status: { phase: 'Running', containerStatuses: [container as ContainerStatus] },
});

const stateOf = (given: Partial<Observation>): string =>
  assessProgress({
    workload: workloadOf('Deployment', { replicas: 2, updatedReplicas: 1, availableReplicas: 1 }),
    pods: [],
    stateAgeMs: 0,
    areDependenciesReady: true,
    readyTimeoutMs: 60_000,
    ...given,
  }).state;

describe('the progress of a service', () => {
  it('is ready once only new pods are left, whatever the previous rollout missed', () => {
    const conditions = [{ type: 'Progressing', reason: 'ProgressDeadlineExceeded' }];
    const status = { replicas: 1, updatedReplicas: 1, availableReplicas: 1, conditions };
    assert.equal(stateOf({}), 'pending');
    assert.equal(stateOf({ workload: workloadOf('Deployment', status) }), 'ready');
  });

  it('is not ready in the moment between two crashes of a new pod', () => {
    const workload = workloadOf('Deployment', {
      replicas: 1,
      updatedReplicas: 1,
      availableReplicas: 1,
    });
    const lastState = { terminated: { exitCode: 1 } };
    const pods = [podOf({ restartCount: 1, state: { running: {} }, lastState })];
    assert.equal(stateOf({ workload, pods, arePodsNew: true, stateAgeMs: 1_000 }), 'started');
    assert.equal(stateOf({ workload, pods, arePodsNew: true, stateAgeMs: 5_000 }), 'ready');
    assert.equal(stateOf({ workload, pods, stateAgeMs: 0 }), 'ready');
  });

  it('is down if it has crashed after such a moment', () => {
    const crashed = [podOf({ state: { terminated: { exitCode: 1 } } })];
    const withReady = (readyReplicas: number): Observation['workload'] =>
      workloadOf('Deployment', { readyReplicas });
    assert.equal(isDownAfterCrash(withReady(0), crashed), true);
    assert.equal(isDownAfterCrash(withReady(1), crashed), false);
    assert.equal(isDownAfterCrash(withReady(0), [podOf({ state: { running: {} } })]), false);
  });

  it('fails for crashes and for a missing health only once its dependencies are ready', () => {
    const crashing = podOf({ restartCount: 3, state: { waiting: { reason: 'CrashLoopBackOff' } } });
    for (const given of [
      { pods: [crashing] },
      { pods: [podOf({ state: { running: {} } })], stateAgeMs: 60_001 },
    ]) {
      assert.equal(stateOf(given), 'failed');
      assert.equal(stateOf({ ...given, areDependenciesReady: false }), 'started');
    }
  });

  it('fails for an image that cannot be pulled, but not for a pod that is being deleted', () => {
    const pod = podOf({ state: { waiting: { reason: 'ImagePullBackOff' } } });
    assert.equal(stateOf({ pods: [pod] }), 'failed');
    assert.equal(
      stateOf({ pods: [{ ...pod, metadata: { deletionTimestamp: 'now' } }] }),
      'pending',
    );
  });

  it('waits for capacity while another pod is still starting', () => {
    const unplaced = {
      status: { conditions: [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable' }] },
    };
    assert.equal(stateOf({ pods: [unplaced], stateAgeMs: 31_000 }), 'failed');
    assert.equal(stateOf({ pods: [unplaced, podOf({})], stateAgeMs: 31_000 }), 'started');
  });

  it('lets a Job run for any time, and ends with it', () => {
    const ended = (type: string): Observation['workload'] =>
      workloadOf('Job', { conditions: [{ type, status: 'True' }] });
    const pods = [podOf({ state: { running: {} } })];
    assert.equal(stateOf({ workload: workloadOf('Job', {}), pods, stateAgeMs: 1e9 }), 'started');
    assert.equal(stateOf({ workload: ended('Complete') }), 'ready');
    assert.equal(stateOf({ workload: ended('Failed') }), 'failed');
  });
});

describe('a service that has exited with 0', () => {
  const completed = workloadOf('Deployment', { availableReplicas: 1 });
  const running = workloadOf('Deployment', { availableReplicas: 1, readyReplicas: 1 });

  it('gives a warning only if it has replaced a running version', () => {
    assert.match(completionWarning('worker', running, completed)!, /compose rollback/);
    assert.equal(completionWarning('worker', undefined, completed), undefined);
    assert.equal(completionWarning('worker', completed, completed), undefined);
    assert.equal(completionWarning('worker', running, running), undefined);
  });
});

describe('a ready service that has crashed', () => {
  it('gives a warning for five minutes', () => {
    const lastState = { terminated: { exitCode: 1, finishedAt: new Date(0).toISOString() } };
    const pod = {
      metadata: { name: 'web-1' },
      status: { containerStatuses: [{ lastState }] },
    } as Pod;
    assert.match(crashWarning('web', [pod], 299_000)!, /web-1 --previous/);
    assert.equal(crashWarning('web', [pod], 301_000), undefined);
  });
});
