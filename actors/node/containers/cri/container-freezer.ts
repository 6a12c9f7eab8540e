// Freezes containers through their cgroups. A separate process thaws them in time, even if this peer is killed.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { SkeinError } from '../../../../runtime/index.ts';
import type { ContainerDriver } from '../driver/container-driver.ts';
import { containedProcesses } from './fence/pod-processes.ts';

const ROOT = '/sys/fs/cgroup';
const V1 = { file: 'freezer.state', on: 'FROZEN', off: 'THAWED', state: 'freezer.state' };
const V2 = { file: 'cgroup.freeze', on: '1', off: '0', state: 'cgroup.events' };
const IS_FROZEN = /^(FROZEN|frozen 1)$/m;
const POLL_INTERVAL_MS = 10;

/**
 * The watchdog script. Arguments: the timeout in seconds, the value that freezes, the value that thaws, and the cgroup
 * files. It also thaws when its stdin closes.
 */
const WATCHDOG = `
seconds=$1 on=$2 off=$3; shift 3
trap 'for file; do echo "$off" >"$file"; done' EXIT; trap 'exit 1' HUP INT TERM
for file; do echo "$on" >"$file" || exit; done
timeout "$seconds" cat`;

interface Freeze {
  /** Throws if the containers were already thawed because the timeout expired. */
  readonly thaw: () => Promise<void>;
}

async function cgroupOf(id: string, isUnified: boolean): Promise<string> {
  const pattern = isUnified ? /^0::(.*)$/m : /^\d+:freezer:(.*)$/m;
  const [pid] = await containedProcesses([id]);
  const listed = pid === undefined ? '' : readFileSync(`/proc/${pid}/cgroup`, 'latin1');
  // Only the container's own cgroup, never one that it shares.
  const path = pattern.exec(listed)?.[1]?.match(new RegExp(`^.*?${id}[^/]*`))?.[0];
  if (path !== undefined) return `${ROOT}${isUnified ? '' : '/freezer'}${path}`;
  throw new SkeinError('unsupported', `container ${id} has no cgroup that can be frozen`);
}

/** Resolves when no process of these containers runs any more. */
async function freezeContainers(ids: readonly string[], timeoutMs: number): Promise<Freeze> {
  const isUnified = existsSync(`${ROOT}/cgroup.controllers`);
  const { file, on, off, state } = isUnified ? V2 : V1;
  const cgroups = await Promise.all(ids.map((id) => cgroupOf(id, isUnified)));
  const seconds = String(timeoutMs / 1_000);
  const files = cgroups.map((cgroup) => `${cgroup}/${file}`);
  const watchdog = spawn('sh', ['-c', WATCHDOG, 'sh', seconds, on, off, ...files], {
    detached: true,
    stdio: ['pipe', 'ignore', 'ignore'],
  });
  watchdog.stdin.on('error', () => undefined);
  await once(watchdog, 'spawn');
  const exited = once(watchdog, 'exit');
  const isFrozen = (cgroup: string): boolean =>
    IS_FROZEN.test(readFileSync(`${cgroup}/${state}`, 'latin1'));
  try {
    while (!cgroups.every(isFrozen)) {
      if (watchdog.exitCode !== null || watchdog.signalCode !== null) {
        throw new SkeinError('unavailable', `cannot freeze the cgroups ${cgroups.join(', ')}`);
      }
      await delay(POLL_INTERVAL_MS);
    }
  } catch (error) {
    watchdog.stdin.end();
    throw error;
  }
  return {
    thaw: async () => {
      watchdog.stdin.end();
      const [code] = await exited;
      if (code === 0) return;
      throw new SkeinError(
        'timeout',
        `reading the volume took longer than the freeze timeout of ${seconds} s`,
      );
    },
  };
}

/** One freeze runs at a time, because the end of another would thaw its containers unnoticed. */
export function createContainerFreezer(): Required<
  Pick<ContainerDriver, 'freeze' | 'watchFreezes'>
> {
  let frozen: readonly string[] = [];
  let lastThaw: Promise<void> = Promise.resolve();
  const watches = new Set<{ readonly id: string; wasFrozen: boolean }>();
  return {
    freeze: async (ids, timeoutMs) => {
      const turn = lastThaw;
      let endTurn = (): void => undefined;
      lastThaw = new Promise((resolve) => (endTurn = resolve));
      await turn;
      frozen = ids;
      for (const watch of watches) watch.wasFrozen ||= ids.includes(watch.id);
      const release = (): void => {
        frozen = [];
        endTurn();
      };
      try {
        const { thaw } = await freezeContainers(ids, timeoutMs);
        return { thaw: () => thaw().finally(release) };
      } catch (error) {
        release();
        throw error;
      }
    },
    watchFreezes: (id) => {
      const watch = { id, wasFrozen: frozen.includes(id) };
      watches.add(watch);
      return () => {
        watches.delete(watch);
        return watch.wasFrozen;
      };
    },
  };
}
