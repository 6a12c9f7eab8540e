// A client that keeps writing to an application, and later checks every write that was acknowledged.

import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { eventually } from '../until.ts';
import type { Site } from './site.ts';

/** Rejects unless the application acknowledges the write. Resolves with a function that rejects unless it is there. */
export type Write = (key: string) => Promise<() => Promise<void>>;

export interface Writes {
  /** The errors of the writes that have failed since the last call. It first waits for one more acknowledgement. */
  readonly takeFailures: () => Promise<readonly string[]>;
  /** Stops writing, checks all acknowledged writes, and resolves with their number. */
  readonly finish: () => Promise<number>;
  readonly stop: () => Promise<void>;
}

export function startWrites(write: Write, pauseMs: number): Writes {
  const checks: (() => Promise<void>)[] = [];
  const failures: string[] = [];
  let isStopped = false;
  const loop = async (): Promise<void> => {
    for (let count = 0; !isStopped; count++) {
      await write(`w${count}`).then(
        (check) => checks.push(check),
        (error: Error) => failures.push(error.message),
      );
      await sleep(pauseMs);
    }
  };
  const ended = loop();
  const stop = (): Promise<void> => ((isStopped = true), ended);
  return {
    takeFailures: async () => {
      const before = checks.length;
      await eventually(
        () => Promise.resolve({ acknowledged: checks.length, lastFailure: failures.at(-1) }),
        ({ acknowledged }) => acknowledged > before,
      );
      return failures.splice(0);
    },
    finish: async () => {
      await stop();
      for (const check of checks) await check();
      return checks.length;
    },
    stop,
  };
}

/** The laptop's curl then tries each machine for these names until one accepts, as a browser does. */
export function resolveToAllMachines(site: Site, hosts: readonly string[]): void {
  const addresses = [...site.addresses.values()].map((one) => one.public[0]);
  const file = join(site.laptopHome, '.curlrc');
  const lines = hosts.map((host) => `resolve = ${host}:443:${addresses.join()}\n`);
  const others = readFileSync(file, 'utf8').replaceAll(/^resolve.*\n/gm, '');
  writeFileSync(file, `${others}connect-timeout = 8\n${lines.join('')}`);
  appendFileSync(join(site.laptopHome, 'hosts'), `${addresses[0]} ${hosts.join(' ')}\n`);
}
