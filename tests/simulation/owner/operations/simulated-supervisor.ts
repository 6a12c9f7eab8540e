// What the supervisor of an upgrade does on a simulated machine: restarts the peer, and rolls back a crashing release.

import { buffer } from 'node:stream/consumers';
import { gunzipSync } from 'node:zlib';
import type {
  LocalUpgrade,
  MachineMaintenance,
} from '../../../../actors/node/upgrade/machine-maintenance.ts';
import { digestOf } from '../../../../cli/machines/releases.ts';
import { ok, unwrap, wait, type Clock } from '../../../../runtime/index.ts';

/** As much of an executable for x64 as the command line reads. */
const ELF_HEADER = Buffer.from(`7f454c46${'00'.repeat(14)}3e000000`, 'hex');
const START_MS = 1_000;
/** How long the real supervisor watches a new peer, and how long a crashing one takes to be given up. */
const TRIAL_MS = 10_000;

/** The peer of the release `crashing` never starts. */
export const executableOf = (release: string): Buffer =>
  Buffer.concat([ELF_HEADER, Buffer.from(release)]);

export interface SupervisedMachine {
  /** A clock that outlives the peer. */
  readonly createClock: () => Clock;
  readonly blobs: MachineMaintenance['blobs'];
  readonly isOn: () => boolean;
  readonly stopPeer: () => Promise<void>;
  readonly startPeer: () => void;
}

export interface Supervisor extends Pick<
  MachineMaintenance,
  'executable' | 'lastUpgrade' | 'install'
> {
  /** As `skein install` with new flags does. */
  readonly restart: () => Promise<void>;
}

export function createSupervisor(machine: SupervisedMachine): Supervisor {
  let installed = { digest: digestOf(executableOf('release')), installedAtMs: 0 };
  let last: LocalUpgrade | undefined;
  let ownClock: Clock | undefined;
  const clock = (): Clock => (ownClock ??= machine.createClock());

  /** The supervisor continues after a power cut. */
  async function pause(durationMs: number): Promise<void> {
    await wait(clock(), durationMs);
    while (!machine.isOn()) await wait(clock(), START_MS);
  }

  async function supervise(id: string, executable: Buffer): Promise<void> {
    await pause(START_MS);
    await machine.stopPeer();
    const crashes = executable.equals(executableOf('crashing'));
    await pause(crashes ? TRIAL_MS : START_MS);
    if (!crashes) installed = { digest: digestOf(executable), installedAtMs: clock().wallMs() };
    machine.startPeer();
    if (!crashes) await pause(TRIAL_MS);
    const why = 'the release was rolled back, because its peer keeps crashing';
    last = crashes ? { id, state: 'failed', why } : { id, state: 'done' };
  }

  return {
    executable: async () => installed,
    lastUpgrade: async () => last,
    restart: async () => {
      await machine.stopPeer();
      await pause(START_MS);
      machine.startPeer();
      await pause(TRIAL_MS);
    },
    install: async (id, { blob }) => {
      const { bytes } = unwrap(await machine.blobs.open(blob, 0));
      const executable = gunzipSync(await buffer(bytes));
      last = { id, state: 'installing' };
      return ok(void supervise(id, executable));
    },
  };
}
