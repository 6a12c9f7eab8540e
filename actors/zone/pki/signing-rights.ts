// Signing rights: decides which certificates and tokens a member may get from a peer that holds the cluster's
// authority. Pure.
//
//   administrator   anything, since it may act as any user anyway
//   node            its own certificate, tokens for the accounts of its own pods and for token Secrets, and approved requests

import { ACCOUNT_PREFIX, PRIVATE_CLAIMS } from '../../objects/pki/account-claims.ts';
import type { AccountClaims } from '../../objects/pki/account-claims.ts';
import { rightsOf, type PeerRecord } from './records.ts';
import type { ClientSubject } from './x509-authority.ts';
import type { Stored } from '../../kinds/kinds.ts';

export const MASTERS = 'system:masters';

/** Members of this group may view what runs in the zone; `replication/access/default-roles.ts` binds the role. */
const PEERS_GROUP = 'skein:peers';
/**
 * The prefix of the group that names a certificate's peer, so that the certificate becomes invalid when the peer's
 * membership ends.
 */
const PEER_GROUP = 'skein:peer:';

/** The administrator identity of a member's machine, as used in its kubeconfig. */
export const administratorOf = (name: string): ClientSubject => ({
  user: `admin:${name}`,
  groups: [MASTERS],
});

/** The user of a node, as in Kubernetes. */
export const nodeUser = (name: string): string => `system:node:${name}`;

const nodeSubject = ({ peer, name }: PeerRecord): ClientSubject => ({
  user: nodeUser(name),
  groups: ['system:nodes', PEERS_GROUP, `${PEER_GROUP}${peer}`],
});

/** The peer whose membership ends this user's certificate; undefined for all other users. */
export const peerOfUser = (groups: readonly string[]): string | undefined =>
  groups.find((group) => group.startsWith(PEER_GROUP))?.slice(PEER_GROUP.length);

/**
 * The certificate subject granted to a member. A member with only node rights that asks for its administrator identity,
 * as all peers do, gets the node's identity instead. Undefined if the member may not have a certificate for this user.
 */
export function grantedSubject(
  member: PeerRecord,
  asked: ClientSubject,
): ClientSubject | undefined {
  if (rightsOf(member) === 'administrator') return asked;
  const own = nodeSubject(member);
  const isOwn = [administratorOf(member.name).user, own.user].includes(asked.user);
  return isOwn ? own : undefined;
}

/** Whether a token is for a pod that runs on the member's node, with the account of that pod. */
export function isForOwnPod(
  { name: node }: PeerRecord,
  claims: AccountClaims,
  podAt: (namespace: string, name: string) => Stored<'Pod'> | undefined,
): boolean {
  const { namespace, serviceaccount, pod: claimed } = claims[PRIVATE_CLAIMS];
  const pod = claimed && podAt(namespace, claimed.name);
  return (
    pod !== undefined &&
    claims.sub === `${ACCOUNT_PREFIX}${namespace}:${serviceaccount.name}` &&
    pod.metadata.uid === claimed?.uid &&
    pod.spec?.nodeName === node &&
    (pod.spec.serviceAccountName ?? 'default') === serviceaccount.name
  );
}
