// The service manager of this machine: systemd, through its own programs.

import { spawn } from 'node:child_process';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { runProgram, unwrap } from '../../../runtime/index.ts';
import { refused } from '../../shell/failure.ts';
import type { Terminal } from '../../shell/terminal.ts';
import { assertNotWindows } from '../../shell/windows.ts';

export const unitFile = (unit: string): string => `/etc/systemd/system/${unit}`;
export const UNIT = 'skein.service';
export const UNIT_FILE = unitFile(UNIT);

/** The same test as systemd's own sd_booted(). */
export const hasSystemd = (): boolean => existsSync('/run/systemd/system');

/** Throws when this machine or this user cannot have services. */
export function assertServices(verb: string, { isRoot }: Terminal): void {
  assertNotWindows('A peer');
  if (!hasSystemd()) {
    throw refused(
      `Cannot ${verb} a service: this machine has no systemd. Configure its init system to run ` +
        '`skein up` with the same flags, to restart it whenever it exits, and to stop it with SIGTERM to the main process only: ' +
        'the other processes are the keepers of its pods.',
    );
  }
  if (!isRoot) throw refused(`Only root can ${verb} a service: \`sudo skein ${verb} …\`.`);
}

/** Runs `systemctl`. Throws its error output if it fails. */
export async function systemctl(...args: readonly string[]): Promise<string> {
  const output = await runProgram('systemctl', args);
  if (output.ok) return output.value;
  throw refused(`\`systemctl ${args.join(' ')}\` failed: ${output.error.message}`);
}

/** The text of the peer's systemd unit; undefined if Skein is not installed as a service. */
export const readUnit = (): string | undefined =>
  existsSync(UNIT_FILE) ? readFileSync(UNIT_FILE, 'utf8') : undefined;

export const isActive = async (unit: string): Promise<boolean> =>
  (await systemctl('show', '--property=ActiveState', '--value', unit)).startsWith('activ');

/** Stops a systemd unit and removes its unit file, if the file exists. */
export async function removeUnit(unit: string): Promise<void> {
  if (!existsSync(unitFile(unit))) return;
  await systemctl('disable', '--now', unit);
  // Otherwise systemd goes on listing a unit that has failed.
  await systemctl('reset-failed', unit).catch(() => undefined);
  rmSync(unitFile(unit));
  await systemctl('daemon-reload');
}

export type StartOutcome =
  | { readonly ready: string }
  | { readonly failure: string }
  /** The peer is still running, and is not ready yet. */
  | undefined;

/** Starts the stopped service and follows its log until it is ready or has failed, or for `timeoutMs`. */
export async function startAndListen(timeoutMs: number): Promise<StartOutcome> {
  // Lines of an earlier run have older cursors.
  const journalctl = (...args: readonly string[]) => runProgram('journalctl', args).then(unwrap);
  await journalctl('--sync');
  const stdout = await journalctl('--show-cursor', '--lines=0', '--quiet');
  const cursor = /^-- cursor: (.+)$/m.exec(stdout)?.[1];
  const since = cursor === undefined ? '--lines=0' : `--after-cursor=${cursor}`;
  const flags = [`--unit=${UNIT}`, '--output=cat', '--quiet', since, '--follow'];
  const journal = spawn('journalctl', flags, {
    stdio: ['ignore', 'pipe', 'ignore'],
    timeout: timeoutMs,
  });
  try {
    await systemctl('start', UNIT);
    for await (const line of createInterface({ input: journal.stdout })) {
      const [, kind, rest = ''] = /^(ready |skein: )(.*)$/.exec(line) ?? [];
      if (kind !== undefined) return kind === 'ready ' ? { ready: rest } : { failure: rest };
      // The peer crashed without a message. A failing peer's message may follow systemd's failure line, but always
      // precedes the restart.
      if (line.startsWith(`${UNIT}: Scheduled restart job`)) {
        return { failure: 'The peer has crashed: `journalctl -u skein` shows its last lines.' };
      }
    }
    return undefined;
  } finally {
    journal.kill();
  }
}
