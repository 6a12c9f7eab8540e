// A CI credential with a stored secret: the login of an invited user with the role `edit` in one namespace.
//
// A ServiceAccount would not do: its token is in the namespace, where every other credential could read it, and is
// valid in one zone only.

import type { Client } from '../../client/client.ts';
import type { FederationContexts } from '../../client/zones/zone-contexts.ts';
import { redeemForToken, redeemInvitation } from '../../access/invited-login.ts';
import { invitationIn } from '../../access/sign-in-link.ts';
import {
  anonymousAccess,
  entryForJobs,
  type CiCredential,
  type CredentialId,
} from './ci-credential.ts';

const INVITATION_TTL_SECONDS = 300;

export const userNameOf = ({ namespace, name }: CredentialId): string => `ci.${name}@${namespace}`;

export async function listSecretCredentials(client: Client): Promise<readonly CiCredential[]> {
  const users = await client.api.users.list();
  return users.flatMap(({ metadata, spec }) => {
    const [user, name = '', namespace] = /^ci\.(.+)@(.+)$/.exec(metadata.name) ?? [];
    if (namespace === undefined || namespace !== spec.namespace) return [];
    const createdAt = metadata.creationTimestamp;
    return { namespace, name, type: 'secret', user: `user:${user}`, createdAt };
  });
}

async function signIn(
  client: Client,
  link: string,
  namespace: string,
): Promise<FederationContexts> {
  const invitation = invitationIn(link)!;
  const entry = entryForJobs(client, link, namespace);
  const { authority } = entry;
  if (authority !== undefined)
    return redeemInvitation({ entry, authority }, invitation, client.note);
  const token = await redeemForToken(anonymousAccess(client, namespace), invitation);
  return { current: { ...entry, token }, contexts: [entry] };
}

export async function createSecretCredential(
  client: Client,
  id: CredentialId,
): Promise<FederationContexts> {
  const { namespace } = id;
  const user = userNameOf(id);
  const spec = { user, role: 'edit', namespace, ttlSeconds: INVITATION_TTL_SECONDS };
  const { status } = await client.api.invitations.create({ spec });
  try {
    return await signIn(client, status.link ?? '', namespace);
  } catch (error) {
    // Otherwise the name would stay taken.
    await client.api.users.delete(user).catch(() => undefined);
    throw error;
  }
}
