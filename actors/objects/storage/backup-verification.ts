// The result of `skein backup verify`, which is an annotation of the namespace that it has verified. Pure.

import { z } from 'zod';
import type { KubernetesObject } from '../../kinds/kinds.ts';

export const VERIFICATION = 'skein.dev/backup-verification';

const verificationSchema = z.object({
  /** RFC 3339 */
  at: z.string(),
  /** The name of the backup. */
  backup: z.string().optional(),
  /** From the start of the restore to the end of the check. */
  seconds: z.number(),
  /** Absent if it has passed. */
  failure: z.string().optional(),
  /** How often it is meant to run. Absent after a single run. */
  everySeconds: z.number().optional(),
});
export type BackupVerification = z.infer<typeof verificationSchema>;

export function verificationOf(
  namespace: KubernetesObject | undefined,
): BackupVerification | undefined {
  try {
    return verificationSchema.parse(
      JSON.parse(namespace?.metadata?.annotations?.[VERIFICATION] ?? ''),
    );
  } catch {
    // There is none, or a user has edited it.
    return undefined;
  }
}
