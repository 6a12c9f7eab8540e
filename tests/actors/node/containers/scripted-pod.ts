// A pod whose containers do what a script says, driven through its pure life without a driver or a clock.

import type { Pod, PodSpec } from 'kubernetes-types/core/v1.d.ts';
import type {
  ContainerStatus,
  PodSandbox,
} from '../../../../actors/node/containers/driver/container-driver.ts';
import type { HeldImage } from '../../../../actors/objects/images/image-store.ts';
import { initialLifecycle } from '../../../../actors/node/containers/pod/pod-adoption.ts';
import { afterEvent, type PodEvent } from '../../../../actors/node/containers/pod/pod-events.ts';
import { specOf, type PodLifecycle } from '../../../../actors/node/containers/pod/pod-state.ts';
import { decide, type PodAction } from '../../../../actors/node/containers/pod/pod-lifecycle.ts';
import {
  messagesOfAction,
  messagesOfEvent,
} from '../../../../actors/node/containers/pod/event-messages.ts';
import { derivePodStatus } from '../../../../actors/node/containers/pod-status/pod-status-derivation.ts';
import type { Stored } from '../../../../actors/kinds/kinds.ts';

/** What a container does each time; default: it runs, and its hooks and probes succeed. */
export interface Script {
  /** Ends at once with this code. */
  readonly exit?: number;
  readonly exitReason?: string;
  /** Its code when it is asked to end. */
  readonly stopsWith?: number;
  readonly refused?: string;
  readonly unpullable?: boolean;
  /** Its image is here without a pull. */
  readonly isHeld?: boolean;
  readonly isUnready?: boolean;
  readonly failsHooks?: boolean;
  /** Its postStart or preStop hook or its start never ends. */
  readonly hangs?: 'hook' | 'preStop' | 'start';
}

export interface ScriptedPod {
  readonly pod: () => Pod;
  readonly life: () => PodLifecycle;
  /** Reasons and messages of its Events, oldest first. */
  readonly events: () => readonly string[];
  /** What was asked of the driver, in short words. */
  readonly asked: () => readonly string[];
  readonly tell: (event: PodEvent) => void;
  readonly change: (change: (pod: Stored<'Pod'>) => void) => void;
  /** Its sandbox ends by itself; what runs in it goes on. */
  readonly lose: () => void;
  /** A container that runs ends by itself. */
  readonly crash: (name: string, exitCode?: number) => void;
  readonly pass: (ms: number) => void;
}

const BEGIN_MS = Date.parse('2026-01-01T00:00:00Z');
/** More answers than any script needs. */
const STEPS_MOST = 10_000;

const image: HeldImage = {
  id: 'sha256:1',
  tags: ['busybox:1'],
  digests: ['docker.io/library/busybox@sha256:2'],
  sizeBytes: 100,
  isPinned: false,
};

export function scriptedPod(
  spec: Partial<PodSpec>,
  scripts: Readonly<Record<string, Script>> = {},
  hasImages = true,
): ScriptedPod {
  let pod: Stored<'Pod'> = {
    metadata: { name: 'p', namespace: 'd', uid: 'u', generation: 1 },
    spec: { containers: [{ name: 'main', image: 'busybox:1' }], ...spec },
  };
  let nowMs = BEGIN_MS;
  let wakeAtMs: number | undefined;
  const running = new Map<string, ContainerStatus>();
  const messages: string[] = [];
  const asked: string[] = [];
  const events: PodEvent[] = [];
  let life = initialLifecycle(pod, { sandbox: undefined, containers: [] }, hasImages, nowMs);

  const say = (said: ReturnType<typeof messagesOfEvent>): void =>
    void messages.push(...said.map(({ reason, message }) => `${reason}: ${message}`));
  const exited = (status: ContainerStatus, exitCode: number, reason: string): PodEvent => {
    running.delete(status.id);
    const { startedAtMs } = status;
    const signal = exitCode > 128 ? exitCode - 128 : 0;
    const exit = { exitCode, signal, reason, message: '', startedAtMs, finishedAtMs: nowMs };
    return { type: 'container-changed', status: { ...status, state: 'exited', exit } };
  };
  const start = ({ name, attempt }: Extract<PodAction, { type: 'start' }>): readonly PodEvent[] => {
    const script = scripts[name] ?? {};
    if (script.hangs === 'start') return [];
    if (script.refused !== undefined) {
      return [{ type: 'container-refused', name, reason: script.refused, message: 'no' }];
    }
    const id = `${name}-${attempt}`;
    const base = { id, podUid: 'u', name, attempt, startedAtMs: nowMs, logPath: '' };
    const imageName = hasImages ? specOf(pod, name)?.image : undefined;
    const status: ContainerStatus = { ...base, state: 'running', ...(imageName && { imageName }) };
    running.set(id, status);
    const started: PodEvent = { type: 'container-changed', status };
    if (script.exit === undefined) return [started];
    const reason = script.exitReason ?? (script.exit === 0 ? 'Completed' : 'Error');
    return [started, exited(status, script.exit, reason)];
  };
  const answer = (action: PodAction): readonly PodEvent[] => {
    const script = 'name' in action ? (scripts[action.name] ?? {}) : {};
    switch (action.type) {
      case 'run-sandbox':
        return [{ type: 'sandbox-ready', sandbox: sandboxAt(nowMs) }];
      case 'stop-sandbox':
        return [{ type: 'sandbox-stopped' }];
      case 'find-image': {
        const held = script.isHeld === true ? image : undefined;
        return [{ type: 'image-found', name: action.name, image: held }];
      }
      case 'pull-image': {
        const { name } = action;
        return script.unpullable === true
          ? [{ type: 'container-refused', name, reason: 'ErrImagePull', message: 'no route' }]
          : [{ type: 'image-pulled', name, image, tookMs: 1_500 }];
      }
      case 'start':
        return start(action);
      case 'run-hook':
        return script.hangs === 'hook' || script.hangs === action.kind
          ? []
          : [
              {
                ...action,
                type: 'hook-ended',
                problem: script.failsHooks ? 'exit 127' : undefined,
              },
            ];
      case 'probe': {
        const isSuccess = !(script.isUnready === true && action.kind !== 'liveness');
        return [{ ...action, type: 'probed', outcome: isSuccess ? undefined : 'no' }];
      }
      case 'stop': {
        const status = running.get(action.id);
        return status === undefined ? [] : [exited(status, script.stopsWith ?? 143, 'Error')];
      }
      case 'remove':
      case 'tell':
        return [];
    }
  };
  const proceed = (): void => {
    for (let i = 0; i < STEPS_MOST; i++) {
      const event = events.shift();
      if (event !== undefined) {
        say(messagesOfEvent(pod, life, event));
        life = afterEvent(pod, life, event, nowMs);
      }
      const decision = decide(pod, life, nowMs);
      life = decision.lifecycle;
      for (const action of decision.actions) {
        if (action.type !== 'run-sandbox' && action.type !== 'stop-sandbox') {
          say(messagesOfAction(action));
        }
        if (action.type !== 'tell') asked.push(wordsOf(action));
        events.push(...answer(action));
      }
      wakeAtMs = decision.wakeInMs === undefined ? undefined : nowMs + decision.wakeInMs;
      const context = { hostIP: '10.0.0.1', driver: 'test', wildcardPorts: [], nowMs };
      pod = { ...pod, status: derivePodStatus(pod, life, context) };
      if (events.length === 0 && decision.actions.length === 0) return;
    }
    throw new Error('this pod never comes to rest');
  };
  proceed();
  return {
    pod: () => pod,
    life: () => life,
    events: () => messages,
    asked: () => asked,
    tell: (event) => {
      events.push(event);
      proceed();
    },
    change: (change) => {
      pod = structuredClone(pod);
      change(pod);
      proceed();
    },
    lose: () => {
      if (life.sandbox.type !== 'ready') throw new Error('it has no sandbox');
      const sandbox: PodSandbox = { ...life.sandbox.sandbox, state: 'lost' };
      events.push({ type: 'sandbox-lost', sandbox });
      proceed();
    },
    crash: (name, exitCode = 1) => {
      const status = [...running.values()].find((one) => one.name === name);
      if (status === undefined) throw new Error(`${name} does not run`);
      events.push(exited(status, exitCode, exitCode === 0 ? 'Completed' : 'Error'));
      proceed();
    },
    pass: (ms) => {
      const untilMs = nowMs + ms;
      while (wakeAtMs !== undefined && wakeAtMs <= untilMs) {
        nowMs = Math.max(nowMs + 1, wakeAtMs);
        proceed();
      }
      nowMs = untilMs;
      proceed();
    },
  };
}

const sandboxAt = (createdAtMs: number): PodSandbox => ({
  config: { uid: 'u', name: 'p', namespace: 'd', hostname: 'p', ports: [], graceMs: 30_000 },
  state: 'ready',
  address: '10.1.0.2',
  ports: [],
  createdAtMs,
});

function wordsOf(action: PodAction): string {
  const kind = 'kind' in action ? ` ${action.kind}` : '';
  const name = 'name' in action ? ` ${action.name}` : '';
  return `${action.type}${kind}${name}`;
}
