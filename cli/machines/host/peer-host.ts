// Starts a peer in this process.

import {
  hostPeer,
  logUncaughtErrors,
  protectPeer,
  readStoredPeer,
  startWatchdog,
  type HostedPeer,
  type HostOptions,
} from '../../../actors/index.ts';
import { limitHeapGrowth } from '../../../runtime/index.ts';

/**
 * From now on, a hang ends the process. Uncaught errors are logged and do not end it, unless an invariant of the peer
 * is broken.
 */
export function superviseProcess({ dataDirectory, log }: HostOptions): void {
  startWatchdog(dataDirectory, log);
  logUncaughtErrors(({ message, stack }) =>
    log.error('uncaught error; the operation that caused it is abandoned', { why: message, stack }),
  );
}

/** Starts a peer in this process. Rejects with a SkeinError whose message is meant for the user. */
export async function startOwnPeer(options: HostOptions): Promise<HostedPeer> {
  protectPeer();
  limitHeapGrowth();
  return hostPeer(options);
}

/** Whether the peer of this data directory has left its cluster or was removed from it. */
export async function isMembershipOver(dataDirectory: string): Promise<boolean> {
  const stored = await readStoredPeer(dataDirectory).catch(() => undefined);
  return stored?.state === 'left' || stored?.state === 'ended';
}
