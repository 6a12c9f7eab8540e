// Passes the deadlines of single writers to the fence process, which kills them without this peer or the engine.

import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { createTurns, failed, ok, packageProgram, SkeinError } from '../../../../runtime/index.ts';
import type { Result } from '../../../../runtime/index.ts';
import type { ContainerExit } from '../driver/container-driver.ts';
import { sinceBootMs } from '../keeper/deadline.ts';
import { launchDetached } from '../keeper/detached-program.ts';
import type { ProcessIdentity } from '../keeper/keeper-protocol.ts';
import { identityOf, isAlive } from '../keeper/process-identity.ts';
import { readRecordIfWhole } from '../keeper/record-file.ts';
import {
  CLAIM,
  fencedPods,
  forgetFired,
  liftFence,
  readFencedPod,
  readFired,
  stopsAtMs,
  writeFencedPod,
  type FencedPod,
} from './fence/fence-files.ts';
import { containedProcesses, seesAllProcesses } from './fence/pod-processes.ts';

const PROGRAM = 'dist/program/fence.js';
/** A container that was killed within this time after the fence fired counts as killed by the fence. */
const KILLING_MS = 10_000;
const SIGKILL = 9;

/** The container and sandbox ids, which appear in the cgroup paths of a pod's processes. */
export type PodIds = Pick<FencedPod, 'containerIds' | 'sandboxIds'>;

export interface PodFences {
  /**
   * Resolves once a running fence process has the deadline. Fails with `unsupported` if the fence probably could not
   * kill the pod; `findCgroup` gives the directory of the pod's cgroup, if that is on this machine.
   */
  readonly set: (
    uid: string,
    untilMs: number | undefined,
    ids: () => PodIds & Pick<FencedPod, 'graceful'>,
    findCgroup: () => Promise<string | undefined>,
  ) => Promise<Result<void>>;
  /**
   * Call this around each start of a container, so that the fence process knows of the container in advance. Fails once
   * the graceful stop before the deadline has begun.
   */
  readonly starting: (uid: string, ids: PodIds) => Result<void>;
  readonly started: (uid: string) => void;
  /** Whether this container exit was caused by the fence. */
  readonly didStop: (uid: string, exit: ContainerExit) => boolean;
  readonly forget: (uid: string) => void;
}

export function createPodFences(directory: string): PodFences {
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  forgetEarlierBoots(directory);
  /** How many containers are being started, by pod. */
  const starts = new Map<string, number>();
  const inTurn = createTurns();
  let launching: Promise<Result<void>> | undefined;
  const guard = async (): Promise<Result<void>> => {
    const claimed = readRecordIfWhole(join(directory, CLAIM)) as ProcessIdentity | undefined;
    if (claimed !== undefined && isAlive(claimed)) return ok(undefined);
    launching ??= launchDetached({
      what: 'fence',
      program: packageProgram(PROGRAM),
      words: [],
      directory,
    }).finally(() => (launching = undefined));
    return launching;
  };
  return {
    // One after the other, so that a slow first call cannot overwrite what a later call has set or lifted.
    set: (uid, untilMs, ids, findCgroup) =>
      inTurn(uid, async () => {
        if (untilMs === undefined) {
          liftFence(directory, uid);
          return ok(undefined);
        }
        const found = readFencedPod(directory, uid) ?? (await locate(ids(), await findCgroup()));
        if (found === undefined) {
          const why = `the processes of pod ${uid} are not visible to this peer, so the pod cannot be fenced without the container engine`;
          return failed(new SkeinError('unsupported', why));
        }
        const isStarting = readFencedPod(directory, uid)?.isStarting ?? false;
        writeFencedPod(directory, uid, { ...ids(), cgroup: found.cgroup, untilMs, isStarting });
        return guard();
      }),
    starting: (uid, ids) => {
      const known = readFencedPod(directory, uid);
      if (known === undefined) return ok(undefined);
      if (stopsAtMs(known) <= sinceBootMs()) {
        const why = `the fencing deadline of pod ${uid} has passed: its containers may not start`;
        return failed(new SkeinError('unavailable', why));
      }
      writeFencedPod(directory, uid, { ...known, ...ids, isStarting: true });
      starts.set(uid, (starts.get(uid) ?? 0) + 1);
      return ok(undefined);
    },
    started: (uid) => {
      const known = readFencedPod(directory, uid);
      const left = (starts.get(uid) ?? 1) - 1;
      if (left > 0) starts.set(uid, left);
      else starts.delete(uid);
      if (known !== undefined) writeFencedPod(directory, uid, { ...known, isStarting: left > 0 });
    },
    didStop: (uid, { startedAtMs, finishedAtMs, signal }) => {
      const firedAtMs = readFired(directory, uid);
      if (firedAtMs === undefined || finishedAtMs < firedAtMs) return false;
      const wasStartedLate = signal === SIGKILL && finishedAtMs < firedAtMs + KILLING_MS;
      return (startedAtMs > 0 && startedAtMs <= firedAtMs) || wasStartedLate;
    },
    forget: (uid) => {
      liftFence(directory, uid);
      forgetFired(directory, uid);
    },
  };
}

/** Where the fence process can find the pod's processes. Undefined if it cannot. */
async function locate(
  { sandboxIds }: PodIds,
  cgroup: string | undefined,
): Promise<Pick<FencedPod, 'cgroup'> | undefined> {
  if (cgroup !== undefined) {
    if ((await containedProcesses(sandboxIds, cgroup)).length > 0) return { cgroup };
    // CRI-O's sandboxes have no process of their own.
    if (seesAllProcesses()) return {};
  }
  return (await containedProcesses(sandboxIds)).length > 0 ? {} : undefined;
}

/** Deletes files from before the last boot: their pods are gone, and their times belong to another clock. */
function forgetEarlierBoots(directory: string): void {
  const claimed = readRecordIfWhole(join(directory, CLAIM)) as ProcessIdentity | undefined;
  if (claimed === undefined || claimed.bootId === identityOf(process.pid)?.bootId) return;
  for (const uid of fencedPods(directory)) liftFence(directory, uid);
}
