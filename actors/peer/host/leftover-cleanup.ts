// Stops what an earlier run of this peer left on the machine, once the peer is no longer a member.

import type { Logger } from '../../../runtime/index.ts';
import { haltLeftPods } from '../../node/containers/found-pods.ts';
import type { PeerPorts } from '../peer-ports.ts';

/** Pods of a previous run continue under their keepers, and so does the proxy. */
export async function stopLeftovers(
  { pods, services }: Pick<PeerPorts, 'pods' | 'services'>,
  log: Logger,
): Promise<void> {
  await haltLeftPods(pods.createDriver(undefined), log);
  const ended = await services.createProxy?.('').end();
  if (ended?.ok === false)
    log.error('failed to stop the proxy; it may still be running', { why: ended.error.message });
}
