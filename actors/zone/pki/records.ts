// The PKI records in the store, for the cluster, its authority, its tokens and its peers: their keys and types.

import { withoutWildcards } from '../../../mesh/index.ts';
import { prefixEnd } from '../../../consensus/index.ts';

export { nameKey } from '../../objects/node-member.ts';

/** The public part of an authority. */
export interface PublicAuthority {
  /** The Ed25519 public key that verifies memberships, in base64. */
  readonly membershipKey: string;
  /** The certificate of the API's authority, in PEM. */
  readonly apiAuthority: string;
}

/** How far the rotation to a new authority has progressed; `rotation/rotation.ts` explains each step. */
export type RotationStep = 'trusted' | 'signing' | 'serving';

/** Readable by all peers. It is written when the cluster is founded, and again only if its authority is replaced. */
export interface ClusterRecord extends PublicAuthority {
  readonly name: string;
  /** During a rotation, the certificate authority that will replace the current one. */
  readonly next?: PublicAuthority & { readonly step: RotationStep };
}

/** An administrator's request about the rotation of the authority; the leader carries it out. */
export interface RotationRequest {
  readonly wish: 'begin' | 'finish';
}

/**
 * What a member's machine may do by itself: everything, or what its node needs. Records of the first release name no
 * rights, and their machines are administrators.
 */
export type MemberRights = 'administrator' | 'node';

/** A join token. Reading it from the log lets nobody join, because that needs the secret behind the public key. */
export interface TokenRecord {
  /** The Ed25519 public key that verifies joiners' proofs, in base64. */
  readonly publicKey: string;
  readonly zone: string;
  /** The rights of the machines that join with this token. */
  readonly rights?: MemberRights;
  /** Set if the token admits a new zone named `zone`, and no machines. */
  readonly newZone?: {
    readonly isWitness?: true;
    /** The clusters that have used the token: each may repeat its request. */
    readonly tied: readonly string[];
  };
  readonly uses: number;
  readonly usesLeft: number;
  /** The user who created the token. */
  readonly createdBy: string;
  /** Milliseconds since the Unix epoch. */
  readonly createdAtMs: number;
  readonly expiresAtMs: number;
  /**
   * Set when the token was revoked. The record is kept until the token would have expired, so that a late joiner
   * learns the reason.
   */
  readonly revokedAtMs?: number;
}

/** A present or former member of the cluster. */
export interface PeerRecord {
  readonly peer: string;
  readonly name: string;
  readonly zone: string;
  readonly addresses: readonly string[];
  /** The X25519 public key for secrets that only this peer may read, in base64. */
  readonly sealingKey: string;
  readonly admittedAtMs: number;
  /** The rights that the peer's join token granted. */
  readonly rights?: MemberRights;
  /** The id of the token with which the peer joined; absent for the peer that bootstrapped the zone. */
  readonly token?: string;
  /** Set when the membership ended. The record is kept, so that it stays ended. */
  readonly endedAtMs?: number;
  /** Whether the peer left itself or was removed. */
  readonly endedBy?: 'leaving' | 'removal';
  /** Gossip about incarnations up to this one refers to an earlier membership. */
  readonly goneIncarnation?: number;
}

export const clusterKey = '/skein/cluster';
export const tokensPrefix = '/skein/tokens/';
export const tokensEnd = prefixEnd(tokensPrefix);
export const tokenKey = (id: string): string => `${tokensPrefix}${id}`;
export const peersPrefix = '/skein/peers/';
export const peersEnd = prefixEnd(peersPrefix);
export const peerKey = (peer: string): string => `${peersPrefix}${peer}`;
export const authorityPrefix = '/skein/authority/';
export const authorityEnd = prefixEnd(authorityPrefix);
/** The key with the cluster's authority, encrypted for one peer, in base64. */
export const sealedAuthorityKey = (peer: string): string => `${authorityPrefix}${peer}`;

/** The key of a RotationRequest. */
export const rotationKey = '/skein/authority-rotation';
/** The prefix of keys with the last step that each peer has taken. */
export const stepsPrefix = '/skein/authority-steps/';
export const stepsEnd = prefixEnd(stepsPrefix);

/** The prefix of the records of replicas; the leader writes them, and a removal deletes them. */
export const replicasPrefix = '/skein/replicas/';

export const rightsOf = ({ rights }: Pick<PeerRecord, 'rights'>): MemberRights =>
  rights ?? 'administrator';

/** Parses a record that this program wrote. */
export const parseToken = (text: string): TokenRecord => JSON.parse(text) as TokenRecord;
export function parsePeer(text: string): PeerRecord {
  const record = JSON.parse(text) as Omit<PeerRecord, 'addresses'> & Partial<PeerRecord>;
  return { ...record, addresses: withoutWildcards(record.addresses ?? []) };
}
export const parseCluster = (text: string): ClusterRecord => JSON.parse(text) as ClusterRecord;
