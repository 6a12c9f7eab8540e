// Installs another executable under a supervisor, which puts the previous one back unless the peer becomes healthy.
//
//   begin: copies, record, unit --> supervisor: `install` of the new one, and health checks --> done
//                                                                                           └--> rolled back: failed
//
// The supervisor is a unit of its own that runs the executable which began the upgrade. So it outlives the peer, needs
// nothing of the new release, and continues after a power cut.

import {
  chmodSync,
  copyFileSync,
  existsSync,
  linkSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import {
  fileDigest,
  forgetCrashes,
  UPGRADE_FILE,
  type LocalUpgrade,
} from '../../../actors/index.ts';
import { captureProgram, writeFileAtomicSync } from '../../../runtime/index.ts';
import { refused } from '../../shell/failure.ts';
import type { Terminal } from '../../shell/terminal.ts';
import { isReady } from './own-peer.ts';
import { PROGRAM } from './service-program.ts';
import { isActive, readUnit, removeUnit, systemctl, UNIT, UNIT_FILE, unitFile } from './systemd.ts';

const SUPERVISOR_UNIT = 'skein-upgrade.service';
const [NEXT, PREVIOUS, SUPERVISOR] = ['next', 'rollback', 'supervisor'].map(
  (suffix) => `${PROGRAM}.${suffix}`,
) as [string, string, string];
/** Below the two minutes for which the zone waits for a peer that restarts. */
const READY_TIMEOUT_MS = 90_000;
/** For packages, too. */
const INSTALL_TIMEOUT_MS = 15 * 60_000;
/** One run of the new peer must stay ready for this long. */
const STABLE_MS = 10_000;
const CHECK_INTERVAL_MS = 1_000;

const SUPERVISOR_TEXT = `# Written for one upgrade of Skein, and removed after it.

[Unit]
Description=Upgrade of the Skein peer

[Service]
ExecStart=${SUPERVISOR} upgrade local --supervise
EnvironmentFile=-/etc/skein/environment
Restart=on-failure
RestartSec=5

[Install]
WantedBy=multi-user.target
`;

/** Stops an upgrade that is running, and removes what upgrades and uploads leave beside the program. */
export async function removeUpgrade(): Promise<void> {
  if (existsSync(unitFile(SUPERVISOR_UNIT))) await removeUnit(SUPERVISOR_UNIT);
  for (const path of [NEXT, PREVIOUS, SUPERVISOR, `${PROGRAM}.upload`])
    rmSync(path, { force: true });
}

interface UpgradeRecord extends LocalUpgrade {
  /** The text of the peer's unit before the upgrade. */
  readonly unit?: string;
}

export function readUpgrade(dataDirectory: string): UpgradeRecord | undefined {
  const path = join(dataDirectory, UPGRADE_FILE);
  return existsSync(path) ? (JSON.parse(readFileSync(path, 'utf8')) as UpgradeRecord) : undefined;
}

const writeUpgrade = (dataDirectory: string, record: UpgradeRecord): void =>
  writeFileAtomicSync(join(dataDirectory, UPGRADE_FILE), JSON.stringify(record));

function removeCopies(): void {
  for (const path of [NEXT, PREVIOUS, SUPERVISOR]) rmSync(path, { force: true });
}

export async function beginUpgrade(file: string, id: string, dataDirectory: string): Promise<void> {
  if (await isActive(SUPERVISOR_UNIT))
    throw refused(
      `An upgrade of this machine is running: \`journalctl -u ${SUPERVISOR_UNIT}\` shows it.`,
    );
  removeCopies();
  for (const [from, to] of [
    [file, NEXT],
    [process.execPath, SUPERVISOR],
  ] as const) {
    copyFileSync(from, to);
    chmodSync(to, 0o755);
  }
  if (existsSync(PROGRAM)) linkSync(PROGRAM, PREVIOUS);
  writeFileSync(unitFile(SUPERVISOR_UNIT), SUPERVISOR_TEXT);
  await systemctl('daemon-reload');
  await systemctl('enable', SUPERVISOR_UNIT);
  await captureProgram('sync', ['--file-system', PROGRAM, UNIT_FILE]);
  writeUpgrade(dataDirectory, { id, state: 'installing', unit: readUnit()! });
  await systemctl('start', SUPERVISOR_UNIT);
}

const mainPid = async (): Promise<string> =>
  (await systemctl('show', '--property=MainPID', '--value', UNIT)).trim();

/** Resolves with why the new release does not work; undefined if it does. */
async function tryRelease(dataDirectory: string, terminal: Terminal): Promise<string | undefined> {
  const aborter = new AbortController();
  let outcome: { readonly why: string | undefined } | undefined;
  const isInstalled =
    existsSync(PROGRAM) && (await fileDigest(PROGRAM)) === (await fileDigest(NEXT));
  // After a power cut, the release may be installed already.
  const installing = isInstalled
    ? Promise.resolve(void (outcome = { why: undefined }))
    : captureProgram(NEXT, ['install'], {
        timeoutMs: INSTALL_TIMEOUT_MS,
        signal: aborter.signal,
      }).then((exit) => {
        const said = exit.ok
          ? exit.value.stderr
              .trim()
              .replace(/^skein: /m, '')
              .split('\n')[0]
          : exit.error.message;
        outcome = {
          why:
            exit.ok && exit.value.exitCode === 0
              ? undefined
              : `its installation failed (${said || 'without a message'})`,
        };
      });
  let readyMs = performance.now();
  let stable: { readonly pid: string; readonly sinceMs: number } | undefined;
  const pids = new Set<string>();
  try {
    for (;;) {
      await delay(CHECK_INTERVAL_MS);
      if (outcome?.why !== undefined) return outcome.why;
      const pid = await mainPid();
      // The previous peer, the new one, and one more for a restart that the new one asks for.
      if (pid !== '0' && pids.add(pid).size > 3) return 'its peer keeps crashing';
      if (await isReady(dataDirectory, terminal)) {
        readyMs = performance.now();
        if (stable?.pid !== pid) stable = { pid, sinceMs: readyMs };
        if (outcome !== undefined && readyMs - stable.sinceMs >= STABLE_MS) return undefined;
      } else {
        stable = undefined;
        if (performance.now() - readyMs >= READY_TIMEOUT_MS)
          return `its peer was not ready within ${READY_TIMEOUT_MS / 1_000} s`;
      }
    }
  } finally {
    aborter.abort();
    await installing;
  }
}

async function rollBack(dataDirectory: string, unit: string): Promise<void> {
  const isBack =
    readUnit() === unit &&
    (!existsSync(PREVIOUS) || (await fileDigest(PROGRAM)) === (await fileDigest(PREVIOUS)));
  if (!isBack) {
    // A peer that hangs would not end on SIGTERM.
    await systemctl('stop', '--no-block', UNIT);
    await systemctl('kill', '--kill-who=main', '--signal=KILL', UNIT).catch(() => undefined);
    await systemctl('stop', UNIT);
    if (existsSync(PREVIOUS)) renameSync(PREVIOUS, PROGRAM);
    writeFileSync(UNIT_FILE, unit);
    // The crashes of the other release must not put this one into safe mode.
    forgetCrashes(dataDirectory);
    await systemctl('daemon-reload');
  }
  await systemctl('start', UNIT);
}

export async function superviseUpgrade(dataDirectory: string, terminal: Terminal): Promise<void> {
  const { id = '', state, unit } = readUpgrade(dataDirectory) ?? {};
  if (state === 'installing') {
    const why = await tryRelease(dataDirectory, terminal);
    if (why !== undefined) await rollBack(dataDirectory, unit!);
    writeUpgrade(
      dataDirectory,
      why === undefined
        ? { id, state: 'done' }
        : { id, state: 'failed', why: `the release was rolled back, because ${why}` },
    );
  }
  await systemctl('disable', SUPERVISOR_UNIT);
  rmSync(unitFile(SUPERVISOR_UNIT));
  removeCopies();
  await systemctl('daemon-reload');
}

/** Throws if the upgrade fails. */
export async function awaitUpgrade(dataDirectory: string): Promise<void> {
  while (readUpgrade(dataDirectory)?.state === 'installing') await delay(CHECK_INTERVAL_MS);
  const { state, why } = readUpgrade(dataDirectory)!;
  if (state === 'failed') throw refused(why!);
}
