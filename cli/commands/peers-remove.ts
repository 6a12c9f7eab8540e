// `skein peers remove`: ends another peer's membership in the cluster, whether it is running or not.

import type { Client } from '../client/client.ts';
import type { Command } from '../shell/command.ts';
import { EXIT, wrongUsage } from '../shell/failure.ts';
import { PEERS_PATH } from './peers.ts';
import type { Stored } from '../../actors/index.ts';

const REJOIN_HINT =
  'If the machine still has its disk, keep the claims instead: see "Joining again as a new peer" in docs/guides/operations.md.\n';

/**
 * Describes the claims whose data was on the removed node. Also empty if the user may not list volumes, or the client
 * was connected to the removed peer; `skein doctor` reports the claims then.
 */
async function lostClaimsText(client: Client, node: string): Promise<string> {
  const { items } = await client
    .json<{ readonly items: readonly Stored<'PersistentVolume'>[] }>({
      path: '/api/v1/persistentvolumes',
    })
    .catch(() => ({ items: [] }));
  if (items.length === 0) return '';
  const { localClaims, lostClaimRemedy } = await import('../../actors/index.ts');
  const lines = localClaims(items)
    .filter((local) => local.node === node)
    .map(
      (lost) =>
        `The data of claim ${lost.namespace}/${lost.claim} was on it, so its pods cannot start: ${lostClaimRemedy(lost)}.\n`,
    );
  return lines.length === 0 ? '' : `${lines.join('')}${REJOIN_HINT}`;
}

export const peersRemoveCommand: Command = {
  name: 'peers remove',
  summary: 'End the membership of a peer, dead or alive',
  usage: 'NAME',
  flags: {},
  asksPeer: true,
  examples: ['skein peers', 'skein peers remove peer-3', 'skein --peer peer-1 peers remove peer-3'],
  run: async ({ args, terminal, session }) => {
    const [name, ...more] = args.positionals;
    if (name === undefined || more.length > 0) {
      throw wrongUsage('Specify one peer: `skein peers` lists them.', 'peers remove');
    }
    const { client } = await session();
    await client.json({ method: 'DELETE', path: `${PEERS_PATH}/${encodeURIComponent(name)}` });
    terminal.out(`${name} removed\n`);
    terminal.err(
      'The peer is no longer a member, and its pods are rescheduled. It can rejoin only with a new token.\n',
    );
    terminal.err(await lostClaimsText(client, name));
    return EXIT.done;
  },
};
