// Opens a URL in the user's browser.

import { spawn } from 'node:child_process';

/** Resolves with false if the machine has no program to open URLs, as on most servers. */
export function openBrowser(link: string, platform: string): Promise<boolean> {
  const program = platform === 'darwin' ? 'open' : 'xdg-open';
  return new Promise((resolve) => {
    const child = spawn(program, [link], { stdio: 'ignore', detached: true });
    child.once('error', () => resolve(false));
    child.once('spawn', () => {
      child.unref();
      resolve(true);
    });
  });
}
