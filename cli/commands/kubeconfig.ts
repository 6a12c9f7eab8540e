// `skein kubeconfig`: prints a kubeconfig with a context for each zone, or each peer, for kubectl and other machines.

import type { Client } from '../client/client.ts';
import type { Command } from '../shell/command.ts';
import { kubeconfigText } from '../kubeconfig/kubeconfig-text.ts';
import type { PeerAccess } from '../kubeconfig/kubeconfig.ts';
import { accessTo, knownZones } from '../federation/zone-choice.ts';
import type { PeerObject } from './peers.ts';
import { PEERS_PATH } from './peers.ts';

/** A kubeconfig with a context for each zone, all through the queried peer. Undefined if there is only one zone. */
async function contextsByZone(client: Client): Promise<string | undefined> {
  const zones = await knownZones(client);
  if (zones.length < 2) return undefined;
  const asked = client.peer();
  const contexts = zones.map((zone): PeerAccess => ({
    ...(accessTo(zone, asked) ?? asked),
    name: zone.metadata.name,
  }));
  const here = zones.find((zone) => accessTo(zone, asked) === undefined);
  return kubeconfigText({ ...asked, name: here?.metadata.name ?? asked.name }, contexts);
}

async function contextsByPeer(client: Client): Promise<string> {
  const { items } = await client.json<{ readonly items: readonly PeerObject[] }>({
    path: PEERS_PATH,
  });
  const asked = client.peer();
  const others = items
    .filter(({ status }) => status?.state !== 'left' && (status?.api ?? '') !== '')
    .map(({ metadata, status }) => ({ name: metadata?.name ?? '', server: status?.api ?? '' }))
    .sort((a, b) => (a.name < b.name ? -1 : 1));
  const own = others.find(({ server }) => server === asked.server);
  const current = { ...asked, name: own?.name ?? asked.name };
  return kubeconfigText(current, own === undefined ? [current, ...others] : others);
}

export const kubeconfigCommand: Command = {
  name: 'kubeconfig',
  summary: 'Print a kubeconfig with a context for each zone, or for each peer if there is one zone',
  usage: '',
  flags: { peers: { help: 'a context for each peer of the zone, also where there are others' } },
  asksPeer: true,
  examples: ['skein kubeconfig > config', 'KUBECONFIG=config kubectl get nodes'],
  run: async ({ args, terminal, session }) => {
    const { client } = await session();
    const byZone = args.isSet('peers') === true ? undefined : await contextsByZone(client);
    terminal.out(byZone ?? (await contextsByPeer(client)));
  },
};
