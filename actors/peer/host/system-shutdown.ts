// Asks systemd whether the machine is shutting down: an adapter over node:child_process.

import { execFile } from 'node:child_process';

const TIMEOUT_MS = 2_000;

/** False on a machine without systemd. */
export const isShuttingDown = (): Promise<boolean> =>
  new Promise((resolve) => {
    // The command fails in every state but `running`, so only its output counts.
    execFile('systemctl', ['is-system-running'], { timeout: TIMEOUT_MS }, (_error, stdout) =>
      resolve(stdout.trim() === 'stopping'),
    );
  });
