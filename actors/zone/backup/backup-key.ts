// The backup lock, which encrypts backups: a public key and a salt. It is not secret, since only the passphrase
// decrypts.

import { z } from 'zod';

const base64Of = (bytes: number) =>
  z.base64().refine((text) => Buffer.from(text, 'base64').length === bytes);

/** The public key and salt, both in base64. */
export const backupLock = z.object({ publicKey: base64Of(32), salt: base64Of(16) });

export type BackupLock = z.infer<typeof backupLock>;
