// Opens a sign-in link: finds the cluster's CA by the link's pin, before any secret is sent.
//
//   https://PEER:6443/ui/#invite=SECRET.NAME,ca=PIN      a peer's own address, with the hashes of its CAs' keys
//   https://HOST/ui/#invite=SECRET.NAME                  the published name, with a certificate that the system trusts

import { createHash, X509Certificate } from 'node:crypto';
import { createClient, type Request, type Client } from '../client/client.ts';
import type { PeerAccess } from '../client/kubeconfig/kubeconfig.ts';
import { refused, wrongUsage } from '../shell/failure.ts';
import type { CommandPorts } from '../client/command-ports.ts';

export const SIGN_IN_PATH = '/sign-in';

export interface OpenedLink {
  /** Without credentials. It has no `authority` under a published name. */
  readonly entry: PeerAccess;
  /** The CA certificates of the peers' own addresses. */
  readonly authority: string;
  readonly issuers: readonly string[];
  /** The bearer token of the link's invitation. */
  readonly invitation: string | undefined;
}

/** Runs `work` on a connection of its own. */
export function withPeer<T>(
  peer: PeerAccess,
  work: (client: Client) => Promise<T>,
  ports?: CommandPorts,
): Promise<T> {
  const client = createClient({ peers: [peer], mayMoveOn: false, note: () => undefined, ports });
  return work(client).finally(client.close);
}

export const askOnce = <T>(peer: PeerAccess, request: Request, ports?: CommandPorts): Promise<T> =>
  withPeer(peer, (client) => client.json<T>(request), ports);

const askOffer = (
  peer: PeerAccess,
  ports: CommandPorts,
): Promise<Pick<OpenedLink, 'authority' | 'issuers'>> =>
  askOnce<OpenedLink>(peer, { path: SIGN_IN_PATH }, ports);

function isPinned(pem: string, pins: readonly string[]): boolean {
  const key = new X509Certificate(pem).publicKey.export({ type: 'spki', format: 'der' });
  return pins.includes(createHash('sha256').update(key).digest('hex').slice(0, 32));
}

const fieldsOf = (link: string): URLSearchParams =>
  new URLSearchParams(new URL(link).hash.slice(1).replaceAll(',', '&'));

/** The bearer token of the link's invitation. */
export function invitationIn(link: string): string | undefined {
  const invite = fieldsOf(link).get('invite');
  return invite === null ? undefined : `skein-login.${invite}`;
}

/** Undefined for a link to the published name. */
export const pinsIn = (link: string): readonly string[] | undefined =>
  fieldsOf(link).get('ca')?.split('.');

export async function openLink(link: string, ports: CommandPorts): Promise<OpenedLink> {
  if (!link.startsWith('https://') || !URL.canParse(link))
    throw wrongUsage('Specify the link that you were given. It begins with https://.');
  const { origin: server, hostname: name } = new URL(link);
  const pins = pinsIn(link);
  const invitation = invitationIn(link);
  const entry: PeerAccess = { name, server, skipVerification: false, namespace: 'default' };
  if (pins === undefined) return { ...(await askOffer(entry, ports)), entry, invitation };
  const unverified = await askOffer({ ...entry, skipVerification: true }, ports);
  const pinned = (unverified.authority.match(/-----BEGIN[^-]+-----[^-]+-----END[^-]+-----/g) ?? [])
    .filter((pem) => isPinned(pem, pins))
    .join('\n');
  if (pinned === '') {
    throw refused(
      `${server} does not have the CA that the link names: the link is incomplete, or for another cluster.`,
    );
  }
  const offer = await askOffer({ ...entry, authority: pinned }, ports);
  return { ...offer, entry: { ...entry, authority: offer.authority }, invitation };
}
