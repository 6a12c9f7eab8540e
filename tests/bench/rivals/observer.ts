// The observer of the comparison reads /proc, so that it trusts no orchestrator's status.

import { execFileSync } from 'node:child_process';
import { basename } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import type { Machine } from '../../containerd/machine.ts';
import { allPids, textOf } from '../peers/family-cost.ts';

const POLL_INTERVAL_MS = 50;
/** Each attempt starts a client program, which takes CPU from the orchestrator. */
const RETRY_MS = 200;
/** Kubernetes replaces the pods of a dead node after about six minutes. */
const TIMEOUT_MS = 480_000;

const commandOf = (pid: number): string => textOf(`/proc/${pid}/cmdline`);

/** Returns a function that counts the containers with this mark, at little cost for each call. */
export function containerCounter(mark: string): () => number {
  const wanted = `sleep\0${mark}\0`;
  let unrelated = new Set(allPids().filter((pid) => commandOf(pid) !== wanted));
  return () => {
    const pids = allPids();
    // A container can get the pid of a process that has ended.
    unrelated = new Set(pids.filter((pid) => unrelated.has(pid)));
    return pids.filter((pid) => !unrelated.has(pid) && commandOf(pid) === wanted).length;
  };
}

export async function untilCounted(count: () => number, wanted: number): Promise<void> {
  const untilMs = performance.now() + TIMEOUT_MS;
  while (count() < wanted) {
    if (performance.now() > untilMs) throw new Error(`only ${count()} of ${wanted} containers run`);
    await delay(POLL_INTERVAL_MS);
  }
}

export async function untilSucceeds(attempt: () => Promise<unknown>): Promise<void> {
  const untilMs = performance.now() + TIMEOUT_MS;
  for (;;) {
    try {
      return void (await attempt());
    } catch (error) {
      if (performance.now() > untilMs) throw error;
      await delay(RETRY_MS);
    }
  }
}

/** The processes in a machine's own network namespace, which excludes those of its pods. */
export const hostProcessesOf = ({ inside }: Machine): readonly number[] =>
  execFileSync('ip', ['netns', 'pids', basename(inside[1]!)], { encoding: 'utf8' })
    .split('\n')
    .filter((line) => line !== '')
    .map(Number);

/** Everything that the orchestrator runs on a machine. containerd, its shims and the registry are the same for all. */
export const orchestratorProcessesOf = (machine: Machine): readonly number[] =>
  hostProcessesOf(machine).filter(
    (pid) => !/^(containerd|docker-registry)/.test(textOf(`/proc/${pid}/comm`)),
  );
