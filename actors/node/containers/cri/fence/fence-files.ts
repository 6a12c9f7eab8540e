// The files through which a peer and its fence process communicate, one set per pod, written atomically and kept across
// restarts.
//
//   UID.json     written by the peer: the pod's deadline, and the IDs that identify its processes
//   UID.fired    written by the fence: when it began to stop the pod
//   claim        written by the fence: the identity of its process

import { readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { orUndefined } from '../../../../../runtime/index.ts';
import type { StopHook } from '../../driver/graceful-stop.ts';

export interface FencedPod {
  /** The pod's deadline, on the `sinceBootMs` clock. */
  readonly untilMs: number;
  readonly containerIds: readonly string[];
  readonly sandboxIds: readonly string[];
  /** The engine was asked to start a container and may do so late. Only stopping the sandbox can prevent that start. */
  readonly isStarting: boolean;
  /** The directory of the pod's cgroup, if its processes can be found there. */
  readonly cgroup?: string | undefined;
  /** A fence process of release 0.2.0 ignores this field. */
  readonly graceful?: FencedStop | undefined;
}

/** How the pod is stopped before its deadline. */
export interface FencedStop {
  readonly withinMs: number;
  /** The engine's CRI socket. */
  readonly socket: string;
  /** The preStop hooks, by container id. */
  readonly hooks: Readonly<Record<string, StopHook>>;
}

/** The time from which no container of the pod may start. */
export const stopsAtMs = ({ untilMs, graceful }: FencedPod): number =>
  untilMs - (graceful?.withinMs ?? 0);

export const CLAIM = 'claim';
const ENDING = { pod: '.json', fired: '.fired' } as const;

const BLOCK_BYTES = 4_096;

/**
 * Not synced to the disk, because a crash of the machine ends the pods as well.
 *
 * A full disk must not end a pod whose lease is renewed. So a file fills one block, which is overwritten if no new file
 * can be made. A write within one block does not fail halfway, and a read at the same moment is repeated.
 */
function write(path: string, value: unknown): void {
  const text = JSON.stringify(value);
  const bytes = Buffer.alloc(Math.max(BLOCK_BYTES, Buffer.byteLength(text)), ' ');
  bytes.write(text);
  const temporary = `${path}.${process.pid}.tmp`;
  try {
    writeFileSync(temporary, bytes, { mode: 0o600 });
    renameSync(temporary, path);
  } catch (error) {
    rmSync(temporary, { force: true });
    const size = statSync(path, { throwIfNoEntry: false })?.size ?? 0;
    if (bytes.length > BLOCK_BYTES || size === 0 || size > BLOCK_BYTES) throw error;
    writeFileSync(path, bytes, { flag: 'r+' });
  }
}

function read(path: string): unknown {
  try {
    return JSON.parse(readFileSync(path, 'utf8'));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    return undefined;
  }
}

export const writeFencedPod = (directory: string, uid: string, pod: FencedPod): void =>
  write(join(directory, `${uid}${ENDING.pod}`), pod);

export const readFencedPod = (directory: string, uid: string): FencedPod | undefined =>
  read(join(directory, `${uid}${ENDING.pod}`)) as FencedPod | undefined;

export const liftFence = (directory: string, uid: string): void =>
  rmSync(join(directory, `${uid}${ENDING.pod}`), { force: true });

export const fencedPods = (directory: string): readonly string[] =>
  readdirSync(directory)
    .filter((name) => name.endsWith(ENDING.pod))
    .map((name) => name.slice(0, -ENDING.pod.length));

/** Records when the fence began to stop the pod, in milliseconds since the Unix epoch. */
export const writeFired = (directory: string, uid: string, atMs: number): void =>
  write(join(directory, `${uid}${ENDING.fired}`), atMs);

/** This file only explains why a pod ended, so a damaged one is treated as missing. */
export const readFired = (directory: string, uid: string): number | undefined =>
  orUndefined(() => read(join(directory, `${uid}${ENDING.fired}`)) as number | undefined);

export const forgetFired = (directory: string, uid: string): void =>
  rmSync(join(directory, `${uid}${ENDING.fired}`), { force: true });
