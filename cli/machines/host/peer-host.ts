// Starts a peer in this process. Loaded only by the commands that need it.

import type { HostedPeer, HostOptions } from '../../../actors/index.ts';
import { limitHeapGrowth } from '../../../runtime/index.ts';

/**
 * From now on, a hang ends the process. Uncaught errors are logged and do not end it, unless an invariant of the peer
 * is broken.
 */
export async function superviseProcess({ dataDirectory, log }: HostOptions): Promise<void> {
  const actors = await import('../../../actors/index.ts');
  actors.startWatchdog(dataDirectory, log);
  actors.logUncaughtErrors(({ message, stack }) =>
    log.error('uncaught error; the operation that caused it is abandoned', { why: message, stack }),
  );
}

/** Starts a peer in this process. Rejects with a SkeinError whose message is meant for the user. */
export async function hostPeer(options: HostOptions): Promise<HostedPeer> {
  const actors = await import('../../../actors/index.ts');
  actors.protectPeer();
  limitHeapGrowth();
  return actors.hostPeer(options);
}

/** Whether the peer of this data directory has left its cluster or was removed from it. */
export async function isMembershipOver(dataDirectory: string): Promise<boolean> {
  const actors = await import('../../../actors/index.ts');
  const stored = await actors.readStoredPeer(dataDirectory).catch(() => undefined);
  return stored?.state === 'left' || stored?.state === 'ended';
}
