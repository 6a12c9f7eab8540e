// Protects the peer's process from the OOM killer and CPU contention, and keeps that protection from its children.

import type { ChildProcess } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { getPriority, setPriority } from 'node:os';
import { ownScore, trySetScore, withScore } from './oom-score.ts';

export const SERVICE_UNIT = 'skein.service';
/** The cgroup of the service's long-lived children. It has the default CPU weight and no protected memory. */
export const HELPERS_CGROUP = '/skein-helpers';

/** The peer's OOM score adjustment, the same as in its systemd unit. */
const PEER_SCORE = -999;
/** As for containerd's shims: a keeper is killed before the peer, but after the pods that depend on it. */
export const KEEPER_SCORE = -998;
/** Three times the CPU weight of an ordinary process. */
const PEER_NICE = -5;

function trySetNice(nice: number): void {
  try {
    setPriority(nice);
  } catch {
    // Raising the priority needs CAP_SYS_NICE, which root may lack in a container.
  }
}

const isLinuxRoot = (): boolean => process.platform === 'linux' && process.getuid?.() === 0;

/**
 * When running as root, lowers the peer's OOM score and nice value, without changing its cgroup. Values that the user
 * has set are kept.
 */
export function protectPeer(): void {
  if (!isLinuxRoot()) return;
  if (ownScore() === 0) trySetScore(String(PEER_SCORE));
  if (getPriority() === 0) trySetNice(PEER_NICE);
}

/** The path of this process's cgroup; undefined unless the process runs in Skein's systemd service. */
export function serviceGroup(): string | undefined {
  if (!isLinuxRoot()) return undefined;
  try {
    const lines = readFileSync('/proc/self/cgroup', 'latin1').split('\n');
    return lines.find((line) => line.endsWith(`/${SERVICE_UNIT}`))?.split(':')[2];
  } catch {
    // The kernel has no cgroups.
    return undefined;
  }
}

/** Calls `spawn` so that the child has an ordinary priority, an OOM score of at least `score`, and another cgroup. */
export function spawnUnprotected<C extends ChildProcess>(spawn: () => C, score: number = 0): C {
  if (!isLinuxRoot()) return spawn();
  // The child must inherit its nice value and OOM score: it may start threads or fork before they could be set from
  // outside.
  const isRaised = getPriority() === PEER_NICE;
  if (isRaised) trySetNice(0);
  try {
    const child = score > ownScore() ? withScore(score, spawn) : spawn();
    if (child.pid !== undefined && serviceGroup() !== undefined) leaveService(child.pid);
    return child;
  } finally {
    if (isRaised) trySetNice(PEER_NICE);
  }
}

function leaveService(pid: number): void {
  const root = '/sys/fs/cgroup';
  const isUnified = existsSync(`${root}/cgroup.controllers`);
  const trees = isUnified ? [root] : ['cpu', 'memory', 'blkio'].map((name) => `${root}/${name}`);
  for (const tree of trees.filter(existsSync)) {
    try {
      mkdirSync(`${tree}${HELPERS_CGROUP}`, { recursive: true });
      writeFileSync(`${tree}${HELPERS_CGROUP}/cgroup.procs`, String(pid));
    } catch {
      // The child has already exited, or cgroups are read-only and the child stays in the peer's cgroup.
    }
  }
}
