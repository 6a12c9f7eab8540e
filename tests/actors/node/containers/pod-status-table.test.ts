// What people see of a pod in each of its states: the STATUS column of `kubectl get pods`, and the fields behind it.

import assert from 'node:assert/strict';
import type { Container, Pod, PodSpec } from 'kubernetes-types/core/v1.d.ts';
import { podColumns, podStatusText } from '../../../../actors/kinds/pod/pod-columns.ts';
import { scriptedPod, type Script, type ScriptedPod } from './scripted-pod.ts';

interface Case {
  readonly what: string;
  readonly spec?: Partial<PodSpec>;
  readonly scripts?: Readonly<Record<string, Script>>;
  readonly after?: (pod: ScriptedPod) => void;
  /** READY, STATUS, phase, then conditions that are True, by their first letters. */
  readonly shows: readonly [string, string, string, string];
}

const named = (name: string, more: Partial<Container> = {}): Container => ({
  name,
  image: 'busybox:1',
  ...more,
});
const main = (more: Partial<Container>): Partial<PodSpec> => ({
  containers: [named('main', more)],
});
const probe = { tcpSocket: { port: 80 }, periodSeconds: 1, failureThreshold: 1_000 };
const init = (...names: readonly string[]): Partial<PodSpec> => ({
  initContainers: names.map((name) =>
    named(name, name.startsWith('sidecar') ? { restartPolicy: 'Always' } : {}),
  ),
});
const never: Partial<PodSpec> = { restartPolicy: 'Never' };
const hook = { exec: { command: ['x'] } };
const deleted = (pod: ScriptedPod): void =>
  pod.change((object) => {
    Object.assign(object, {
      metadata: { ...object.metadata, deletionTimestamp: '2026-01-01T00:00:00Z' },
    });
  });

const CASES: readonly Case[] = [
  {
    what: 'a container that is being made',
    scripts: { main: { hangs: 'start' } },
    shows: ['0/1', 'ContainerCreating', 'Pending', 'PI'],
  },
  { what: 'a container that runs', shows: ['1/1', 'Running', 'Running', 'PIRC'] },
  {
    what: 'a container that is not ready',
    spec: main({ readinessProbe: probe }),
    scripts: { main: { isUnready: true } },
    shows: ['0/1', 'Running', 'Running', 'PI'],
  },
  {
    what: 'a container in its postStart hook',
    spec: main({ lifecycle: { postStart: hook } }),
    scripts: { main: { hangs: 'hook' } },
    shows: ['0/1', 'ContainerCreating', 'Pending', 'PI'],
  },
  {
    what: 'a pod that has done its work',
    spec: never,
    scripts: { main: { exit: 0 } },
    shows: ['0/1', 'Completed', 'Succeeded', 'I'],
  },
  {
    what: 'a pod that has failed',
    spec: never,
    scripts: { main: { exit: 2 } },
    shows: ['0/1', 'Error', 'Failed', 'I'],
  },
  {
    what: 'a container that ran out of memory',
    spec: never,
    scripts: { main: { exit: 137, exitReason: 'OOMKilled' } },
    shows: ['0/1', 'OOMKilled', 'Failed', 'I'],
  },
  {
    what: 'a container that keeps failing',
    scripts: { main: { exit: 1 } },
    shows: ['0/1', 'CrashLoopBackOff', 'Running', 'PI'],
  },
  {
    what: 'one of two containers that is done while the other runs',
    spec: { restartPolicy: 'OnFailure', containers: [named('main'), named('other')] },
    scripts: { other: { exit: 0 } },
    shows: ['1/2', 'NotReady', 'Running', 'PI'],
  },
  {
    what: 'an image that cannot be pulled, at first',
    scripts: { main: { unpullable: true } },
    shows: ['0/1', 'ErrImagePull', 'Pending', 'PI'],
  },
  {
    what: 'an image that cannot be pulled, a moment later',
    scripts: { main: { unpullable: true } },
    after: (pod) => pod.pass(3_000),
    shows: ['0/1', 'ImagePullBackOff', 'Pending', 'PI'],
  },
  {
    what: 'an image with an impossible name',
    spec: main({ image: 'BAD image' }),
    shows: ['0/1', 'InvalidImageName', 'Pending', 'PI'],
  },
  {
    what: 'an image that is not here and must not be pulled',
    spec: main({ imagePullPolicy: 'Never' }),
    shows: ['0/1', 'ErrImageNeverPull', 'Pending', 'PI'],
  },
  {
    what: 'a container whose settings are missing',
    scripts: { main: { refused: 'CreateContainerConfigError' } },
    shows: ['0/1', 'CreateContainerConfigError', 'Pending', 'PI'],
  },
  {
    what: 'an init container that runs',
    spec: init('first', 'second'),
    shows: ['0/1', 'Init:0/2', 'Pending', 'P'],
  },
  {
    what: 'the second init container',
    spec: init('first', 'second'),
    scripts: { first: { exit: 0 } },
    shows: ['0/1', 'Init:1/2', 'Pending', 'P'],
  },
  {
    what: 'a container that is being made after its init containers',
    spec: init('first'),
    scripts: { first: { exit: 0 }, main: { hangs: 'start' } },
    shows: ['0/1', 'PodInitializing', 'Pending', 'PI'],
  },
  {
    what: 'an init container that keeps failing',
    spec: init('first'),
    scripts: { first: { exit: 1 } },
    shows: ['0/1', 'Init:CrashLoopBackOff', 'Pending', 'P'],
  },
  {
    what: 'an init container that has failed for good',
    spec: { ...never, ...init('first') },
    scripts: { first: { exit: 1 } },
    shows: ['0/1', 'Init:Error', 'Failed', ''],
  },
  {
    what: 'an init container whose image cannot be pulled',
    spec: init('first'),
    scripts: { first: { unpullable: true } },
    shows: ['0/1', 'Init:ErrImagePull', 'Pending', 'P'],
  },
  {
    what: 'a sidecar beside a container',
    spec: init('sidecar'),
    shows: ['2/2', 'Running', 'Running', 'PIRC'],
  },
  {
    what: 'a sidecar that has not started yet',
    spec: { initContainers: [named('sidecar', { restartPolicy: 'Always', startupProbe: probe })] },
    scripts: { sidecar: { isUnready: true } },
    shows: ['0/2', 'Init:0/1', 'Pending', 'P'],
  },
  {
    what: 'a pod that is done although it has a sidecar',
    spec: { ...never, ...init('sidecar') },
    scripts: { main: { exit: 0 } },
    shows: ['0/2', 'Completed', 'Succeeded', 'I'],
  },
  {
    what: 'a pod whose sidecar keeps failing',
    spec: init('sidecar'),
    after: (pod) => [1, 2].forEach(() => pod.crash('sidecar')),
    shows: ['1/2', 'Init:CrashLoopBackOff', 'Running', 'PI'],
  },
  {
    what: 'a pod past its deadline',
    spec: { activeDeadlineSeconds: 60 },
    after: (pod) => pod.pass(61_000),
    shows: ['0/1', 'Error', 'Failed', 'I'],
  },
  {
    what: 'a pod that was evicted before anything ran',
    scripts: { main: { hangs: 'start', unpullable: true } },
    after: (pod) =>
      pod.tell({ type: 'end', graceMs: 0, failure: { reason: 'Evicted', message: 'm' } }),
    shows: ['0/1', 'ErrImagePull', 'Failed', 'I'],
  },
  {
    what: 'a pod whose sandbox was lost, while it ends there',
    spec: main({ lifecycle: { preStop: hook } }),
    scripts: { main: { hangs: 'hook' } },
    after: (pod) => pod.lose(),
    shows: ['0/1', 'Running', 'Running', 'I'],
  },
  {
    what: 'a pod that waits for a condition of others',
    spec: { readinessGates: [{ conditionType: 'example.com/ready' }] },
    shows: ['1/1', 'Running', 'Running', 'PIC'],
  },
  {
    what: 'a pod that is being deleted',
    after: deleted,
    shows: ['1/1', 'Terminating', 'Running', 'PIRC'],
  },
];

const CONDITIONS = ['PodReadyToStartContainers', 'Initialized', 'Ready', 'ContainersReady'];

function shown(pod: Pod): Case['shows'] {
  const ready = podColumns.find(({ name }) => name === 'Ready')!.cell(pod, 0);
  const isTrue = (type: string): boolean =>
    pod.status?.conditions?.some((one) => one.type === type && one.status === 'True') === true;
  const letters = CONDITIONS.filter(isTrue).map(([first]) => first);
  return [String(ready), podStatusText(pod), pod.status!.phase!, letters.join('')];
}

describe('the status of a pod', () => {
  for (const { what, spec = {}, scripts = {}, after, shows } of CASES) {
    it(`of ${what} is ${shows[1]}`, () => {
      const pod = scriptedPod(spec, scripts);
      after?.(pod);
      assert.deepEqual(shown(pod.pod()), shows);
    });
  }
});
