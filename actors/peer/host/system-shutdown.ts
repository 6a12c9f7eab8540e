// Asks systemd whether the machine is shutting down.

import { captureProgram } from '../../../runtime/index.ts';

const TIMEOUT_MS = 2_000;

/** False on a machine without systemd. */
export async function isShuttingDown(): Promise<boolean> {
  // The command fails in every state but `running`, so only its output counts.
  const exit = await captureProgram('systemctl', ['is-system-running'], { timeoutMs: TIMEOUT_MS });
  return exit.ok && exit.value.stdout.toString().trim() === 'stopping';
}
