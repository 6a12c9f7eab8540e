// Converts CRI's container states and statuses to this project's types. Pure.

import type { ContainerExit, ContainerStatus } from '../driver/container-driver.ts';
import { imageNameOf } from './container-request.ts';
import type { ContainerStatus as EngineStatus } from './messages.generated.ts';
import { LABEL } from './sandbox-config.ts';

const NANOSECONDS = 1_000_000;
const SIGNAL_BASE = 128;
const SIGNALS = 64;

/** The reason for an instance that the engine no longer knows. */
const UNKNOWN = 'ContainerStatusUnknown';

export const milliseconds = (nanoseconds: number): number => Math.floor(nanoseconds / NANOSECONDS);

const STATES = {
  CONTAINER_CREATED: 'created',
  CONTAINER_RUNNING: 'running',
  CONTAINER_EXITED: 'exited',
  // The engine does not know the container's state. It may still run, so it counts as running until it was certainly
  // ended.
  CONTAINER_UNKNOWN: 'running',
} as const;

export const stateOf = (state: EngineStatus['state']): ContainerStatus['state'] => STATES[state];

export function statusOf(engine: EngineStatus): ContainerStatus {
  const state = STATES[engine.state];
  const imageName = imageNameOf(engine.annotations);
  return {
    id: engine.id,
    podUid: engine.labels[LABEL.podUid] ?? '',
    name: engine.metadata?.name ?? '',
    attempt: engine.metadata?.attempt ?? 0,
    state,
    startedAtMs: milliseconds(engine.startedAt),
    ...(state === 'exited' ? { exit: exitOf(engine) } : {}),
    logPath: engine.logPath,
    ...(imageName === undefined ? {} : { imageName }),
  };
}

/** Engines report a signal as a shell does: 128 plus its number. */
export const signalOf = (exitCode: number): number =>
  exitCode > SIGNAL_BASE && exitCode <= SIGNAL_BASE + SIGNALS ? exitCode - SIGNAL_BASE : 0;

function exitOf(engine: EngineStatus): ContainerExit {
  const { exitCode, reason, message } = engine;
  const startedAtMs = milliseconds(engine.startedAt);
  return {
    exitCode,
    signal: reason === 'StartError' ? 0 : signalOf(exitCode),
    reason: reason === 'Unknown' ? UNKNOWN : reasonOf(engine),
    message,
    startedAtMs,
    // If the engine crashed meanwhile, it does not know when the container ended.
    finishedAtMs: Math.max(startedAtMs, milliseconds(engine.finishedAt)),
  };
}

const reasonOf = ({ reason, exitCode }: EngineStatus): string =>
  reason === '' ? (exitCode === 0 ? 'Completed' : 'Error') : reason;

/**
 * The status of an instance that disappeared while running: another program removed it, or the engine lost its records.
 */
export const vanished = (status: ContainerStatus, nowMs: number): ContainerStatus => ({
  ...status,
  state: 'exited',
  exit: {
    exitCode: SIGNAL_BASE + 9,
    signal: 9,
    reason: UNKNOWN,
    message: 'the container engine no longer knows this container',
    startedAtMs: status.startedAtMs,
    finishedAtMs: nowMs,
  },
});
