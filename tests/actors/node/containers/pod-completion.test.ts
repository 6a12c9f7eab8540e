// A pod that may complete is not restarted after it has done its work, and is restarted after anything else.

import assert from 'node:assert/strict';
import { isPodCompleted, MAY_COMPLETE } from '../../../../actors/kinds/pod/pod-completion.ts';
import { podAvailability } from '../../../../actors/zone/replication/replica-set/replica-set-status.ts';
import { scriptedPod, type ScriptedPod } from './scripted-pod.ts';

const HOUR_MS = 3_600_000;

describe('a pod that may complete', () => {
  let scripted: ScriptedPod;
  beforeEach(() => {
    scripted = scriptedPod({ restartPolicy: 'Always' });
    scripted.change(({ metadata }) =>
      Object.assign(metadata, { annotations: { [MAY_COMPLETE]: 'true' } }),
    );
  });
  const state = (): object => {
    const { phase, containerStatuses } = scripted.pod().status!;
    const { restartCount, ready } = containerStatuses![0]!;
    return { phase, restartCount, ready, isCompleted: isPodCompleted(scripted.pod()) };
  };
  const COMPLETED = { phase: 'Running', restartCount: 0, ready: false, isCompleted: true };
  const RESTARTED = { phase: 'Running', restartCount: 1, ready: true, isCompleted: false };

  it('stays exited after exit code 0, also through a reboot, and holds up no rollout', () => {
    scripted.crash('main', 0);
    scripted.pass(HOUR_MS);
    assert.deepEqual(state(), COMPLETED);
    scripted.lose();
    scripted.pass(HOUR_MS);
    assert.deepEqual(state(), COMPLETED);
    assert.equal(podAvailability(scripted.pod(), 3, 0).isAvailable, true);
  });

  it('is restarted after a crash', () => {
    scripted.crash('main', 1);
    scripted.pass(HOUR_MS);
    assert.deepEqual(state(), RESTARTED);
  });

  it('is restarted if it exits with 0 because its machine shuts down', () => {
    scripted.crash('main', 0);
    scripted.pass(500);
    scripted.lose();
    scripted.pass(HOUR_MS);
    assert.deepEqual(state(), RESTARTED);
  });

  it('has not completed if it was stopped for a failed postStart hook', () => {
    const lifecycle = { postStart: { exec: { command: ['absent'] } } };
    scripted = scriptedPod(
      { restartPolicy: 'Always', containers: [{ name: 'main', image: 'i', lifecycle }] },
      { main: { failsHooks: true, stopsWith: 0 } },
    );
    scripted.change(({ metadata }) =>
      Object.assign(metadata, { annotations: { [MAY_COMPLETE]: 'true' } }),
    );
    scripted.pass(120_000);
    assert.equal(isPodCompleted(scripted.pod()), false);
    assert.ok(scripted.pod().status!.containerStatuses![0]!.restartCount >= 3);
  });

  it('is restarted after exit code 0 without the annotation', () => {
    scripted.change(({ metadata }) => Object.assign(metadata, { annotations: {} }));
    scripted.crash('main', 0);
    scripted.pass(HOUR_MS);
    assert.deepEqual(state(), RESTARTED);
  });
});
