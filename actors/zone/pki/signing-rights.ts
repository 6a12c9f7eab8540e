// Signing rights: decides which certificates and tokens a member may get from a peer that holds the cluster's
// authority. Pure.
//
//   administrator   anything, since it may act as any user anyway
//   node            its own certificate, tokens for the accounts of its own pods, and approved requests

import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { ACCOUNT_PREFIX, PRIVATE_CLAIMS } from '../../objects/pki/account-claims.ts';
import type { AccountClaims } from '../../objects/pki/account-claims.ts';
import { rightsOf } from './records.ts';
import type { PeerRecord } from './records.ts';
import type { ClientSubject } from './x509-authority.ts';

export const MASTERS = 'system:masters';

/** Members of this group may view what runs in the zone; `replication/access/default-roles.ts` binds the role. */
const PEERS_GROUP = 'skein:peers';
/** Names the peer that a certificate belongs to, so that it ends with the membership. */
const PEER_GROUP = 'skein:peer:';

/** The user that a member's machine acts as, until it asks for more. */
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
 * The subject of a certificate that a member asks for. A node that asks to be the administrator of its machine, as all
 * peers do, gets the certificate of the node. Undefined when it may not have one for this user.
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
  podAt: (namespace: string, name: string) => Readonly<Pod> | undefined,
): boolean {
  const { namespace, serviceaccount, pod: claimed } = claims[PRIVATE_CLAIMS];
  const pod = claimed && podAt(namespace, claimed.name);
  return (
    pod !== undefined &&
    claims.sub === `${ACCOUNT_PREFIX}${namespace}:${serviceaccount.name}` &&
    pod.metadata?.uid === claimed?.uid &&
    pod.spec?.nodeName === node &&
    (pod.spec.serviceAccountName ?? 'default') === serviceaccount.name
  );
}
