// On native Windows, only the commands that are clients of the API work.

import { refused } from './failure.ts';

/** `what` is the subject of a sentence, such as "A peer". */
export function assertNotWindows(what: string): void {
  if (process.platform === 'win32')
    throw refused(
      `${what} needs Linux or macOS. On Windows, install Skein in WSL, and run this command there: \`wsl --install\` sets WSL up.`,
    );
}
