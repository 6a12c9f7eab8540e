// The pure life of a pod under any order of events.

import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import type { Container } from 'kubernetes-types/core/v1.d.ts';
import type {
  ContainerStatus,
  PodSandbox,
} from '../../../../actors/node/containers/driver/container-driver.ts';
import type { HeldImage } from '../../../../actors/objects/images/image-store.ts';
import { initialLifecycle } from '../../../../actors/node/containers/pod/pod-adoption.ts';
import { afterEvent, type PodEvent } from '../../../../actors/node/containers/pod/pod-events.ts';
import type { ProbeOutcome } from '../../../../actors/node/containers/pod/probe-result.ts';
import { isAtRest, isInitialized } from '../../../../actors/node/containers/pod/pod-state.ts';
import type { PodLifecycle } from '../../../../actors/node/containers/pod/pod-state.ts';
import { decide, type PodAction } from '../../../../actors/node/containers/pod/pod-lifecycle.ts';
import { phaseOf } from '../../../../actors/node/containers/pod-status/pod-phase.ts';
import { derivePodStatus } from '../../../../actors/node/containers/pod-status/pod-status-derivation.ts';
import type { Stored } from '../../../../actors/kinds/kinds.ts';

const sandbox: PodSandbox = {
  config: { uid: 'u', name: 'p', namespace: 'd', hostname: 'p', ports: [], graceMs: 1_000 },
  state: 'ready',
  address: '127.70.3.2',
  ports: [],
  createdAtMs: 0,
};

const lostSandbox: PodSandbox = { ...sandbox, state: 'lost' };

const image: HeldImage = { id: 'i', tags: [], digests: ['i@d'], sizeBytes: 1, isPinned: false };

interface Shape {
  readonly policy: string;
  readonly hasProbes: boolean;
  readonly hasHooks: boolean;
  readonly hasImages: boolean;
}

function podOf({ policy, hasProbes, hasHooks }: Shape): Stored<'Pod'> {
  const probe = { tcpSocket: { port: 80 }, periodSeconds: 1, failureThreshold: 2 };
  const hook = { exec: { command: ['x'] } };
  const container = (name: string, more: Partial<Container> = {}): Container => ({
    name,
    image: 'i',
    command: ['x'],
    ...(hasProbes ? { livenessProbe: probe, readinessProbe: probe, startupProbe: probe } : {}),
    ...(hasHooks ? { lifecycle: { postStart: hook, preStop: hook } } : {}),
    ...more,
  });
  return {
    metadata: { name: 'p', namespace: 'd', uid: 'u' },
    spec: {
      restartPolicy: policy,
      initContainers: [
        { name: 'init-1', image: 'i', command: ['x'] },
        container('sidecar-1', { restartPolicy: 'Always' }),
        { name: 'init-2', image: 'i', command: ['x'] },
        container('sidecar-2', { restartPolicy: 'Always' }),
      ],
      containers: [container('one'), container('two')],
      ephemeralContainers: [{ name: 'debug', image: 'i' }],
    },
  };
}

const isSidecar = (name: string): boolean => name.startsWith('sidecar');
const isMain = (name: string): boolean => name === 'one' || name === 'two';

/** A world that answers actions in an order and with outcomes that fast-check picks. */
function live(
  pod: Stored<'Pod'>,
  { hasImages }: Shape,
  choices: readonly number[],
): { lives: PodLifecycle[]; counts: Map<string, number> } {
  let nowMs = 1_000_000;
  let life = initialLifecycle(pod, { sandbox: undefined, containers: [] }, hasImages, nowMs);
  const lives: PodLifecycle[] = [];
  const open: PodAction[] = [];
  const running = new Map<string, ContainerStatus>();
  const ended: ContainerStatus[] = [];
  /** Starts and hooks, each of which may happen once for an instance. */
  const counts = new Map<string, number>();
  let isSandboxReady = false;
  let isSandboxLost = false;

  const count = (what: string): void => void counts.set(what, (counts.get(what) ?? 0) + 1);
  const check = (action: PodAction): void => {
    if (action.type === 'start') {
      const { name, attempt } = action;
      assert.ok(isSandboxReady, 'a container starts in a sandbox that is ready');
      if (isMain(name)) assert.ok(isInitialized(life), 'init containers come first');
      assert.ok(![...running.values()].some((other) => other.name === name), 'never two');
      assert.equal(action.image !== undefined, hasImages, 'an image is found first');
      assert.ok(life.ending === undefined, 'nothing starts in a pod that ends');
      count(`${name}_${attempt}`);
    }
    if (action.type === 'run-hook') count(`${action.kind} of ${action.id}`);
    const isEnd = action.type === 'stop' && life.ending !== undefined && isSidecar(action.name);
    if (isEnd && nowMs < life.ending!.deadlineMs) {
      const others = life.containers.filter((one) => !isAtRest(one));
      assert.ok(
        others.every(({ name }) => isSidecar(name) && name <= action.name),
        'sidecars end last, in reverse order',
      );
    }
  };
  const proceed = (event?: PodEvent): void => {
    if (event !== undefined) life = afterEvent(pod, life, event, nowMs);
    const decision = decide(pod, life, nowMs);
    life = decision.lifecycle;
    for (const action of decision.actions) {
      check(action);
      open.push(action);
    }
    lives.push(life);
    // Deciding again without a new event gives no further actions.
    assert.deepEqual(decide(pod, life, nowMs).actions, []);
  };
  const exit = (status: ContainerStatus, exitCode: number): void => {
    running.delete(status.id);
    const times = { startedAtMs: status.startedAtMs, finishedAtMs: nowMs };
    const end = { exitCode, signal: 0, reason: 'Error', message: '', ...times };
    const gone: ContainerStatus = { ...status, state: 'exited', exit: end };
    ended.push(gone);
    proceed({ type: 'container-changed', status: gone });
  };
  const answer = (action: PodAction, choice: number): void => {
    switch (action.type) {
      case 'run-sandbox':
        assert.ok(!isSandboxLost, 'one that was lost is cleared away first');
        isSandboxReady = choice % 4 !== 0;
        return proceed(
          isSandboxReady
            ? { type: 'sandbox-ready', sandbox }
            : { type: 'sandbox-failed', reason: 'R', message: 'no' },
        );
      case 'find-image':
        return proceed({
          type: 'image-found',
          name: action.name,
          image: choice % 2 === 0 ? image : undefined,
        });
      case 'pull-image': {
        const { name } = action;
        return proceed(
          choice % 5 === 0
            ? { type: 'container-refused', name, reason: 'ErrImagePull', message: 'no' }
            : { type: 'image-pulled', name, image, tookMs: choice },
        );
      }
      case 'start': {
        const { name, attempt } = action;
        if (choice % 5 === 0) {
          counts.delete(`${name}_${attempt}`);
          return proceed({ type: 'container-refused', name, reason: 'R', message: 'no' });
        }
        const id = `${name}_${attempt}`;
        const times = { state: 'running', startedAtMs: nowMs, logPath: '' } as const;
        const status: ContainerStatus = { id, podUid: 'u', name, attempt, ...times };
        running.set(id, status);
        return proceed({ type: 'container-changed', status });
      }
      case 'run-hook':
        return proceed({
          ...action,
          type: 'hook-ended',
          problem: choice % 7 === 0 ? 'no' : undefined,
        });
      case 'stop': {
        const status = running.get(action.id);
        if (choice % 11 === 0) return proceed({ type: 'stop-failed', id: action.id });
        if (status !== undefined) exit(status, 143);
        return;
      }
      case 'probe':
        return proceed({ ...action, type: 'probed', outcome: LOOKS[choice % LOOKS.length] });
      case 'stop-sandbox':
        assert.equal(running.size, 0);
        isSandboxReady = isSandboxLost = false;
        return proceed({ type: 'sandbox-stopped' });
      case 'remove':
      case 'tell':
    }
  };
  /** The peer dies and comes back: it knows what the engine has, and what it has written of the pod itself. */
  const crash = (): void => {
    const context = { hostIP: '', driver: 'test', wildcardPorts: [], nowMs };
    const stored = { ...pod, status: derivePodStatus(pod, life, context) };
    const before = new Map(life.containers.map((one) => [one.name, one]));
    const { isAsked = false, graceMs = 0 } = life.ending ?? {};
    const found = {
      sandbox: isSandboxReady ? sandbox : isSandboxLost ? lostSandbox : undefined,
      containers: [...ended, ...running.values()].sort((a, b) => a.attempt - b.attempt),
    };
    life = initialLifecycle(stored, found, hasImages, nowMs);
    for (const { name, attempt } of life.containers) {
      const { run, attempt: last } = before.get(name)!;
      const isUnsure = run.type === 'starting' && attempt === last - 1;
      assert.ok(attempt === last || isUnsure, `${name} keeps its count`);
    }
    // Unanswered actions are requested again. That includes the stop, and with it the preStop hook.
    for (const action of open.splice(0)) {
      if (action.type === 'start') counts.delete(`${action.name}_${action.attempt}`);
    }
    for (const what of counts.keys()) if (what.startsWith('preStop')) counts.delete(what);
    proceed(isAsked ? { type: 'end', graceMs } : undefined);
  };
  const lose = (): void => {
    isSandboxReady = false;
    isSandboxLost = true;
    proceed({ type: 'sandbox-lost', sandbox: lostSandbox });
  };
  proceed();
  for (const choice of choices) {
    nowMs += choice * 37;
    const kind = choice % 6;
    if (kind < 4 && open.length > 0) answer(open.splice(choice % open.length, 1)[0]!, choice);
    else if (kind === 4 && running.size > 0)
      exit([...running.values()][choice % running.size]!, choice % 2);
    else if (choice % 90 === 11) crash();
    else if (choice % 60 === 35 && isSandboxReady) lose();
    else if (choice % 60 === 5) proceed({ type: 'end', graceMs: choice });
    else proceed();
  }
  return { lives, counts };
}

const LOOKS: readonly ProbeOutcome[] = [undefined, 'm', { warning: 'w' }, { unknown: 'u' }];

describe('the lifecycle of a pod', () => {
  const shapes = fc.record({
    policy: fc.constantFrom('Always', 'OnFailure', 'Never'),
    hasProbes: fc.boolean(),
    hasHooks: fc.boolean(),
    hasImages: fc.boolean(),
  });
  const choices = fc.array(fc.integer({ min: 0, max: 10_000 }), { maxLength: 300 });

  it('never starts an instance twice, nor two of one container, nor a hook of an instance twice', async () => {
    await fc.assert(
      fc.property(shapes, choices, (shape, picked) => {
        const { counts } = live(podOf(shape), shape, picked);
        for (const [what, count] of counts) assert.equal(count, 1, what);
      }),
    );
  });

  it('has a phase that only goes forward once the pod is over', async () => {
    await fc.assert(
      fc.property(shapes, choices, (shape, picked) => {
        const pod = podOf(shape);
        const phases = live(pod, shape, picked).lives.map((life) => phaseOf(pod, life));
        const over = phases.findIndex((phase) => phase === 'Succeeded' || phase === 'Failed');
        if (over !== -1) assert.deepEqual(new Set(phases.slice(over)).size, 1);
      }),
    );
  });

  it('reports Ready only if all containers are running', async () => {
    await fc.assert(
      fc.property(shapes, choices, (shape, picked) => {
        const pod = podOf(shape);
        for (const life of live(pod, shape, picked).lives) {
          const context = {
            hostIP: '127.70.3.1',
            driver: 'test',
            wildcardPorts: [],
            nowMs: 5_000_000,
          };
          const status = derivePodStatus(pod, life, context);
          const ready = status.conditions?.find(({ type }) => type === 'Ready')?.status === 'True';
          const allRun = status.containerStatuses?.every(
            ({ state }) => state?.running !== undefined,
          );
          if (ready) assert.ok(allRun && status.phase === 'Running');
          for (const { state } of status.containerStatuses ?? []) {
            assert.equal(Object.keys(state ?? {}).length, 1);
          }
          // What was derived and stored derives to itself.
          const stored = { ...pod, status };
          assert.deepEqual(derivePodStatus(stored, life, context), status);
        }
      }),
      { numRuns: 30 },
    );
  });

  it('terminates on request: once every call has returned, nothing runs and the sandbox is stopped', () => {
    const pod = podOf({ policy: 'Always', hasProbes: false, hasHooks: false, hasImages: false });
    let life = initialLifecycle(pod, { sandbox, containers: [] }, false, 0);
    life = afterEvent(pod, life, { type: 'end', graceMs: 5 }, 0);
    const decision = decide(pod, life, 0);
    assert.deepEqual(decision.actions, [{ type: 'stop-sandbox' }]);
    const ended = afterEvent(pod, decision.lifecycle, { type: 'sandbox-stopped' }, 1);
    assert.deepEqual(decide(pod, ended, 2).actions, []);
    assert.equal(phaseOf(pod, ended), 'Failed');
  });
});
