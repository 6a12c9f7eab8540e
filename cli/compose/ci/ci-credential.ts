// What both kinds of CI credential share: their description, and the address at which a job reaches the cluster.

import type { Client } from '../../client/client.ts';
import { isLoopback } from '../../client/kubeconfig/folder-kubeconfig.ts';
import type { PeerAccess } from '../../client/kubeconfig/kubeconfig.ts';
import { pinsIn } from '../../access/sign-in-link.ts';

export interface CredentialId {
  readonly namespace: string;
  readonly name: string;
}

export interface CiCredential extends CredentialId {
  readonly type: 'secret' | 'oidc';
  /** The user's name in requests and in the audit log. */
  readonly user: string;
  readonly createdAt: string | undefined;
}

/** The address and the CA of the peer that the client asks, without the client's credentials. */
export function anonymousAccess(client: Client, namespace: string): PeerAccess {
  const { name, server, authority, serverName, skipVerification } = client.peer();
  return {
    name,
    server,
    ...(authority !== undefined && { authority }),
    ...(serverName !== undefined && { serverName }),
    skipVerification,
    namespace,
  };
}

/** The cluster's published name, which has no `authority`, or else a peer. `link` is any sign-in link of the cluster. */
export function entryForJobs(client: Client, link: string, namespace: string): PeerAccess {
  const { origin, hostname } = new URL(link);
  if (pinsIn(link) === undefined)
    return { name: hostname, server: origin, skipVerification: false, namespace };
  const asked = anonymousAccess(client, namespace);
  return isLoopback(asked.server) ? { ...asked, server: origin } : asked;
}
