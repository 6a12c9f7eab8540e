// The PKI records in the store, for the cluster, its authority, its tokens and its peers: their keys and types.

import { z } from 'zod';
import { withoutWildcards } from '../../../mesh/index.ts';
import {
  type KeyValue,
  defineRecord,
  defineRecords,
  prefixEnd,
  type RecordValue,
  type StoreView,
} from '../../../consensus/index.ts';

export { nameKey } from '../../objects/node-member.ts';

/** The public part of an authority. */
const publicAuthoritySchema = z.object({
  /** The Ed25519 public key that verifies memberships, in base64. */
  membershipKey: z.string(),
  /** The certificate of the API's authority, in PEM. */
  apiAuthority: z.string(),
});
export type PublicAuthority = RecordValue<typeof publicAuthoritySchema>;

/** How far the rotation to a new authority has progressed; `rotation/rotation.ts` explains each step. */
const rotationStepSchema = z.enum(['trusted', 'signing', 'serving']);
export type RotationStep = z.infer<typeof rotationStepSchema>;

/** Readable by all peers. It is written when the cluster is founded, and again only if its authority is replaced. */
const clusterSchema = publicAuthoritySchema.extend({
  name: z.string(),
  /** During a rotation, the certificate authority that will replace the current one. */
  next: publicAuthoritySchema.extend({ step: rotationStepSchema }).exactOptional(),
});
export type ClusterRecord = RecordValue<typeof clusterSchema>;

/** An administrator's request about the rotation of the authority; the leader carries it out. */
const rotationRequestSchema = z.object({
  /** The name of this field is stored. */
  wish: z.enum(['begin', 'finish']),
});
export type RotationAction = z.infer<typeof rotationRequestSchema>['wish'];

/**
 * What a member's machine may do by itself: everything, or what its node needs. Records of the first release name no
 * rights, and their machines are administrators.
 */
const memberRightsSchema = z.enum(['administrator', 'node']);
export type MemberRights = z.infer<typeof memberRightsSchema>;

/** A join token. Reading it from the log lets nobody join, because that needs the secret behind the public key. */
const tokenSchema = z.object({
  /** The Ed25519 public key that verifies joiners' proofs, in base64. */
  publicKey: z.string(),
  zone: z.string(),
  /** The rights of the machines that join with this token. */
  rights: memberRightsSchema.exactOptional(),
  /** Set if the token admits a new zone named `zone`, and no machines. */
  newZone: z
    .object({
      isWitness: z.literal(true).exactOptional(),
      /** The clusters that have used the token: each may repeat its request. */
      tied: z.array(z.string()),
    })
    .exactOptional(),
  /** Set if the token admits only ephemeral machines: this many at a time, whatever `uses` says. */
  machineLimit: z.number().exactOptional(),
  uses: z.number(),
  usesLeft: z.number(),
  /** The user who created the token. */
  createdBy: z.string(),
  /** Milliseconds since the Unix epoch. */
  createdAtMs: z.number(),
  expiresAtMs: z.number(),
  /**
   * Set when the token was revoked. The record is kept until the token would have expired, so that a late joiner
   * learns the reason.
   */
  revokedAtMs: z.number().exactOptional(),
});
export type TokenRecord = RecordValue<typeof tokenSchema>;

/** A present or former member of the cluster. */
const peerSchema = z.object({
  peer: z.string(),
  name: z.string(),
  zone: z.string(),
  /** Absent in records of the first release. */
  addresses: z.array(z.string()).exactOptional(),
  /** The X25519 public key for secrets that only this peer may read, in base64. */
  sealingKey: z.string(),
  admittedAtMs: z.number(),
  /** The rights that the peer's join token granted. */
  rights: memberRightsSchema.exactOptional(),
  /** The id of the token with which the peer joined; absent for the peer that bootstrapped the zone. */
  token: z.string().exactOptional(),
  /** It never holds a replica of the log or a signing key, and is removed when it is gone. */
  isEphemeral: z.literal(true).exactOptional(),
  /** Set when the membership ended. The record is kept, so that it stays ended. */
  endedAtMs: z.number().exactOptional(),
  /** Whether the peer left itself or was removed. */
  endedBy: z.enum(['leaving', 'removal']).exactOptional(),
  /** Gossip about incarnations up to this one refers to an earlier membership. */
  goneIncarnation: z.number().exactOptional(),
});
type StoredPeer = RecordValue<typeof peerSchema>;
export type PeerRecord = StoredPeer & Required<Pick<StoredPeer, 'addresses'>>;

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

export const rotationKey = '/skein/authority-rotation';
/** The prefix of keys with the last step that each peer has taken. */
export const stepsPrefix = '/skein/authority-steps/';
export const stepsEnd = prefixEnd(stepsPrefix);

export const rightsOf = ({ rights }: Pick<PeerRecord, 'rights'>): MemberRights =>
  rights ?? 'administrator';

export const clusterRecord = defineRecord<ClusterRecord>(clusterKey, clusterSchema);
export const rotationRecord = defineRecord(rotationKey, rotationRequestSchema);
export const tokenRecords = defineRecords<TokenRecord>(tokensPrefix, tokenSchema);
export const peerRecords = defineRecords<StoredPeer>(peersPrefix, peerSchema);

/** A peer's record with the addresses that others can dial. */
const dialable = (record: StoredPeer): PeerRecord => ({
  ...record,
  addresses: withoutWildcards(record.addresses ?? []),
});

export const decodePeer = (kv: KeyValue): PeerRecord => dialable(peerRecords.decode(kv));

export function readPeer(view: Pick<StoreView, 'get'>, peer: string): PeerRecord | undefined {
  const kv = view.get(peerKey(peer));
  return kv && decodePeer(kv);
}

/** The present and the former members. */
export const storedPeers = (view: Pick<StoreView, 'range'>): readonly PeerRecord[] =>
  [...peerRecords.list(view).values()].map(dialable);
