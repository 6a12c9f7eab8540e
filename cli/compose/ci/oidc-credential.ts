// A CI credential without a secret: a RoleBinding that gives the role `edit` to one subject of an OIDC provider.

import type { Client } from '../../client/client.ts';
import { peerServers } from '../../client/peer-servers.ts';
import { knownZones, ownZoneOf } from '../../client/zones/zone-choice.ts';
import type { FederationContexts } from '../../client/zones/zone-contexts.ts';
import type { PeerAccess } from '../../client/kubeconfig/kubeconfig.ts';
import { refused } from '../../shell/failure.ts';

import { entryForJobs, type CiCredential, type CredentialId } from './ci-credential.ts';
import { idTokenProgram } from './id-token.ts';
import { ZONE_SETTINGS } from '../../client/api/collection.ts';

const RBAC_GROUP = 'rbac.authorization.k8s.io';
const CREDENTIAL_LABEL = 'skein.dev/ci-credential';
const PEERS_LIMIT = 8;

export interface OidcIdentity {
  readonly user: string;
  readonly audience: string;
  /** The cluster's sign-in link. */
  readonly link: string;
}

const bindingNameOf = (name: string): string => `skein-ci-${name}`;

/** With '', those of all namespaces. */
export async function listOidcCredentials(
  client: Client,
  namespace: string,
): Promise<readonly CiCredential[]> {
  const bindings = await client.api
    .roleBindings(namespace)
    .list({ query: { labelSelector: CREDENTIAL_LABEL } });
  return bindings.map(({ metadata, subjects }) => ({
    namespace: metadata.namespace,
    name: metadata.labels?.[CREDENTIAL_LABEL] ?? '',
    type: 'oidc',
    user: subjects?.[0]?.name ?? '',
    createdAt: metadata.creationTimestamp,
  }));
}

/** The user that the zone's provider makes of a subject. Throws if it has no such provider. */
export async function findOidcIdentity(
  client: Client,
  issuer: string,
  subject: string,
): Promise<OidcIdentity> {
  const { spec, status } = await client.api.authenticationConfigurations.get(ZONE_SETTINGS);
  const provider = spec.jwt.find((one) => one.issuer.url === issuer);
  if (provider === undefined) {
    const known = spec.jwt.map((one) => one.issuer.url).join(', ') || 'none';
    throw refused(
      `${issuer} is not an OIDC provider of this zone, which has ${known}. Add it with \`skein user oidc -f FILE\`.`,
    );
  }
  const { claim, prefix = '' } = provider.claimMappings.username;
  if (claim !== 'sub') {
    throw refused(
      `The provider ${issuer} does not name its users by their subject. Set its claimMappings.username.claim to sub with \`skein user oidc -f FILE\`.`,
    );
  }
  return {
    user: `${prefix}${subject}`,
    audience: provider.issuer.audiences[0]!,
    link: status.link,
  };
}

async function otherPeers(client: Client, entry: PeerAccess): Promise<readonly PeerAccess[]> {
  return (await peerServers(client, 'elsewhere'))
    .map(({ name, server }) => ({ ...entry, name, server }))
    .filter(({ name, server }) => name !== entry.name && server !== entry.server)
    .slice(0, PEERS_LIMIT - 1);
}

export async function createOidcCredential(
  client: Client,
  { namespace, name }: CredentialId,
  { user, audience, link }: OidcIdentity,
): Promise<FederationContexts> {
  const entry = entryForJobs(client, link, namespace);
  const others = entry.authority === undefined ? [] : await otherPeers(client, entry);
  // Other zones know the user under this zone's prefix. A single zone may get another name when it is federated.
  const zones = await knownZones(client);
  const own = zones.length > 1 ? ownZoneOf(zones) : undefined;
  const users = own === undefined ? [user] : [user, `zone:${own.metadata.name}:${user}`];
  await client.api.roleBindings(namespace).create({
    metadata: { name: bindingNameOf(name), labels: { [CREDENTIAL_LABEL]: name } },
    roleRef: { apiGroup: RBAC_GROUP, kind: 'ClusterRole', name: 'edit' },
    subjects: users.map((one) => ({ apiGroup: RBAC_GROUP, kind: 'User', name: one })),
  });
  return { current: { ...entry, program: idTokenProgram(audience) }, contexts: [entry, ...others] };
}

export async function revokeOidcCredential(
  client: Client,
  { namespace, name }: CredentialId,
): Promise<void> {
  await client.api.roleBindings(namespace).delete(bindingNameOf(name));
}
