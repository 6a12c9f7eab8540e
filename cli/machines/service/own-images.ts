// Hands this machine's loaded images over to the rest of its zone, before its service is removed.

import { join } from 'node:path';
import { readStoredPeer, type ImageHandoverStatus } from '../../../actors/index.ts';
import { createClient } from '../../client/client.ts';
import { requestImageHandover } from '../../images/image-handover.ts';
import { readKubeconfig } from '../../client/kubeconfig/kubeconfig.ts';
import { refused } from '../../shell/failure.ts';
import type { Terminal } from '../../shell/terminal.ts';

async function askOwnPeer(dataDirectory: string): Promise<ImageHandoverStatus | undefined> {
  const node = (await readStoredPeer(dataDirectory))?.membership?.name;
  if (node === undefined) return undefined;
  const peers = readKubeconfig(join(dataDirectory, 'kubeconfig')).peers.slice(0, 1);
  const client = createClient({ peers, mayMoveOn: false, note: () => undefined });
  return requestImageHandover(client, { node }).finally(client.close);
}

/** Refuses only while other machines are copying. A broken peer, or the last of its zone, can always be removed. */
export async function handOverOwnImages(dataDirectory: string, terminal: Terminal): Promise<void> {
  const status = await askOwnPeer(dataDirectory).catch(() => undefined);
  if (status?.message === undefined) return;
  if (status.availableMachines > 0)
    throw refused(`${status.message}. To go on without them, run \`systemctl stop skein\` first.`);
  terminal.err(
    `No other live machine stores these loaded images: ${status.remaining.join(', ')}.\n`,
  );
}
