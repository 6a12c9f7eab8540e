// Exchanges an invitation for the contexts and the credential of a kubeconfig.
//
// The credential is a client certificate wherever the peers can be reached directly, because a zone cannot replay it in
// another zone. The ingress proxy terminates TLS, so a login through the published name gets a token.

import { createClient } from '../client/client.ts';
import { federationContexts, type FederationContexts } from '../client/zones/zone-contexts.ts';
import type { PeerAccess } from '../client/kubeconfig/kubeconfig.ts';
import { askOnce, type OpenedLink, withPeer } from './sign-in-link.ts';
import { createLoginCertificate, type Grant, type LoginStatus } from '../../actors/index.ts';
import type { CommandPorts } from '../client/command-ports.ts';

const roleText = ({ role, namespace }: Grant): string =>
  `the role ${role} in ${namespace === '' ? 'the whole cluster' : `namespace ${namespace}`}`;

export const rolesText = (roles: readonly Grant[]): string => roles.map(roleText).join(' and ');

export async function createLogin(
  entry: PeerAccess,
  invitation: string,
  spec: object,
  ports: CommandPorts | undefined,
): Promise<LoginStatus> {
  const login = await withPeer(
    { ...entry, token: invitation },
    ({ api }) => api.logins.create({ spec }),
    ports,
  );
  return login.status;
}

export const redeemForToken = async (
  entry: PeerAccess,
  invitation: string,
  ports?: CommandPorts,
): Promise<string> => (await createLogin(entry, invitation, {}, ports)).token!;

export async function redeemInvitation(
  { entry, authority }: Pick<OpenedLink, 'entry' | 'authority'>,
  invitation: string,
  note: (sentence: string) => void,
  ports?: CommandPorts,
): Promise<FederationContexts & { readonly who: string }> {
  const offer = await createLogin(entry, invitation, { dryRun: true }, ports);
  const who = `${offer.user}, with ${rolesText(offer.roles ?? [offer])}`;
  const base = { ...entry, namespace: offer.namespace || 'default' };
  const peers = offer.peers.map((peer): PeerAccess => ({ ...base, ...peer, authority }));
  // The link's address has just worked, and may differ from the peer's own behind NAT.
  const first = entry.authority === undefined ? peers[0]! : { ...peers[0]!, server: entry.server };
  const isDirect = await askOnce(first, { path: '/version' }, ports).then(Boolean, () => false);
  if (!isDirect) {
    const current = { ...base, token: await redeemForToken(entry, invitation, ports) };
    return { who, current, contexts: [current] };
  }
  const keys = await createLoginCertificate(offer.user);
  await createLogin(entry, invitation, { certificate: keys.certificate }, ports);
  const current = { ...first, ...keys };
  if (offer.zones.length < 2) return { who, current, contexts: [current, ...peers.slice(1)] };
  const client = createClient({ peers: [current], mayMoveOn: false, note, ports });
  const zones = federationContexts(client, offer.zones, {}, note).finally(client.close);
  return { who, ...(await zones) };
}
