// `skein kubeconfig`: prints a kubeconfig with a context for each zone, or each peer, for kubectl and other machines.

import type { Client } from '../../client/client.ts';
import type { Command } from '../../shell/command.ts';
import { kubeconfigText } from '../../client/kubeconfig/kubeconfig-text.ts';
import { serverOf } from '../../client/kubeconfig/kubeconfig.ts';
import { knownZones } from '../../client/zones/zone-choice.ts';
import { federationContexts } from '../../client/zones/zone-contexts.ts';
import { wrongUsage } from '../../shell/failure.ts';
import { peerServers, type ServerUse } from '../../client/peer-servers.ts';

async function contextsByPeer(client: Client, use: ServerUse): Promise<string> {
  const peers = (await peerServers(client, use)).toSorted((a, b) => (a.name < b.name ? -1 : 1));
  const own = peers.find(({ isAsked }) => isAsked);
  const current = { ...client.peer(), ...own };
  return kubeconfigText(current, own === undefined ? [current, ...peers] : peers);
}

export const kubeconfigCommand: Command = {
  name: 'kubeconfig',
  summary: 'Print a kubeconfig with a context for each zone, or for each peer if there is one zone',
  usage: '',
  flags: {
    peers: { help: 'a context for each peer of the zone, also where there are others' },
    internal: {
      help: 'the internal addresses of the peers, for a computer in their private network',
    },
    server: {
      value: 'HOST:PORT',
      help: 'with several zones: one DNS name, of peers in all zones, for every context',
    },
  },
  asksPeer: true,
  examples: ['skein kubeconfig > config', 'KUBECONFIG=config kubectl get nodes'],
  run: async ({ args, terminal, session }) => {
    const { client } = await session();
    const zones = args.isSet('peers') === true ? [] : await knownZones(client);
    const given = args.text('server');
    const server = given === undefined ? undefined : serverOf(given);
    if (given !== undefined && (server === undefined || zones.length < 2)) {
      const why =
        server === undefined ? 'is not HOST:PORT' : 'is for the contexts of several zones';
      throw wrongUsage(`--server ${given} ${why}.`);
    }
    const use = args.isSet('internal') === true ? 'internal' : 'elsewhere';
    terminal.makeOutputPrivate?.();
    if (zones.length < 2) return terminal.out(await contextsByPeer(client, use));
    // A user of one namespace may not list the peers.
    const entry = (await peerServers(client, use).catch(() => [])).find(({ isAsked }) => isAsked);
    const note = (sentence: string): void => terminal.err(`${sentence}\n`);
    const { current, contexts } = await federationContexts(
      client,
      zones,
      { server, entry: entry?.server },
      note,
    );
    terminal.out(kubeconfigText(current, contexts));
  },
};
