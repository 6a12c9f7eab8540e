// A wait that a deployment can do without: its timeout and Ctrl-C end only the wait, and not the command.

import type { ProjectContext } from './project-objects.ts';
import { type WaitOptions, waitFor } from '../../client/waiting.ts';

/** Returns the last value, whether or not it is final. */
export function waitOptionally<T>(
  { objects, terminal: { interrupted } }: ProjectContext,
  read: () => Promise<T>,
  wait: Pick<WaitOptions<T>, 'until' | 'timeoutMs' | 'initial'>,
): Promise<T> {
  const options = { ...wait, beforePause: objects.forget };
  return waitFor(objects.client, interrupted, read, options).catch((error: unknown) => {
    if (error !== interrupted.reason) throw error;
    return read();
  });
}
