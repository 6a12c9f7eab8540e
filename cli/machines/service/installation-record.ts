// The record of the changes that `skein install` made to this machine, for later installations and `skein uninstall
// --purge`.

import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { z } from 'zod';
import { writeFileAtomicSync } from '../../../runtime/index.ts';
import { refused } from '../../shell/failure.ts';

export const CONFIGURATION_DIRECTORY = '/etc/skein';
const RECORD = `${CONFIGURATION_DIRECTORY}/installation.json`;

const schema = z.looseObject({
  /** The packages that Skein has installed. */
  packages: z.array(z.string()).default([]),
  /** The ports that Skein has opened in firewalld, such as `7460/tcp`. */
  firewalldPorts: z.array(z.string()).optional(),
  /**
   * The peer that last ran as the service. The systemd unit names the data directory too, but `skein uninstall` removes
   * the unit.
   */
  peer: z.object({ id: z.string(), dataDirectory: z.string() }).optional(),
});

export type InstallationRecord = z.infer<typeof schema>;

/** Reads the installation record, which is empty on a machine that was installed by 0.2.0 or earlier. */
export function readRecord(): InstallationRecord {
  try {
    return schema.parse(existsSync(RECORD) ? JSON.parse(readFileSync(RECORD, 'utf8')) : {});
  } catch {
    throw refused(`${RECORD} is damaged: remove it and try again.`);
  }
}

export function updateRecord(change: Partial<InstallationRecord>): void {
  mkdirSync(CONFIGURATION_DIRECTORY, { recursive: true });
  const text = `${JSON.stringify({ ...readRecord(), ...change })}\n`;
  writeFileAtomicSync(RECORD, text, { mode: 0o644 });
}
