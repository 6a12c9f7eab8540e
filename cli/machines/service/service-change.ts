// Starts the service with a new program, new flags or new data. If the peer fails, the previous installation runs again.
//
//   program placed --> old peer stopped --> unit with the first start's flags --ready--> unit without them
//                                                                             └--failed--> rolled back

import { writeFileSync } from 'node:fs';
import type { HostOptions } from '../../../actors/index.ts';
import { packageText } from '../../../runtime/index.ts';
import { asFailure, refused } from '../../shell/failure.ts';
import { firstStartFlags, forgetSecrets, putDataBack, setDataAside } from './data-directory.ts';
import { placeProgram } from './service-program.ts';
import { writeSystemFiles } from './system-files.ts';
import {
  isActive,
  readUnit,
  removeUnit,
  startAndListen,
  systemctl,
  UNIT,
  UNIT_FILE,
} from './systemd.ts';
import { unitFlags, unitText } from './unit.ts';

/** A peer that waits for a quorum may take longer, which is no failure. */
const READY_TIMEOUT_MS = 120_000;

export interface ServiceChange {
  readonly options: HostOptions;
  readonly flags: readonly string[];
  /** Whether the new peer starts with an empty data directory. */
  readonly replacesData: boolean;
  /** Called while no peer runs, before the data is replaced. */
  readonly whileStopped: () => Promise<void>;
}

export interface ChangedService {
  /** The peer's ready line; undefined if it is still starting. */
  readonly ready: string | undefined;
  /** Where the replaced data is now. */
  readonly aside: string | undefined;
}

async function writeUnit(text: string): Promise<void> {
  writeFileSync(UNIT_FILE, text);
  await systemctl('daemon-reload');
}

export async function changeService(change: ServiceChange): Promise<ChangedService> {
  const { options, flags } = change;
  const { dataDirectory } = options;
  const previous = readUnit();
  const wasActive = previous !== undefined && (await isActive(UNIT));
  const program = placeProgram();
  const unitWith = (more: readonly string[]): string =>
    unitText(packageText('examples/skein.service'), [...program.command, 'up', ...flags, ...more]);
  let aside: string | undefined;
  try {
    if (previous !== undefined) await systemctl('stop', UNIT);
    await change.whileStopped();
    if (change.replacesData) aside = setDataAside(dataDirectory);
    writeSystemFiles();
    await writeUnit(unitWith(firstStartFlags(options)));
    await systemctl('enable', UNIT);
    const outcome = await startAndListen(READY_TIMEOUT_MS);
    if (outcome !== undefined && 'failure' in outcome) throw refused(outcome.failure);
    if (outcome !== undefined) {
      await writeUnit(unitWith([]));
      forgetSecrets(dataDirectory);
    }
    program.commit();
    return { ready: outcome?.ready, aside };
  } catch (error) {
    await (previous === undefined ? removeUnit(UNIT) : systemctl('stop', UNIT));
    program.rollBack();
    if (aside !== undefined) putDataBack(dataDirectory, aside);
    // A previous peer that was still joining or restoring needs its secret file.
    const needsSecret = unitFlags(previous ?? '').some((flag) =>
      /^--(token|passphrase)-file=/.test(flag),
    );
    if (!needsSecret) forgetSecrets(dataDirectory);
    throw refused(`${asFailure(error).message}\n${await resume(previous, wasActive)}`);
  }
}

/** Resolves with a sentence about the state that the machine is in afterwards. */
async function resume(previous: string | undefined, wasActive: boolean): Promise<string> {
  if (previous === undefined) return 'The service was removed again.';
  await writeUnit(previous);
  if (!wasActive) return 'The service is as it was before, and stopped.';
  const outcome = await startAndListen(READY_TIMEOUT_MS);
  return outcome !== undefined && 'failure' in outcome
    ? `The previous installation is back, but does not start either: ${outcome.failure}`
    : 'The previous installation runs again.';
}
