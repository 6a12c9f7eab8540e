// The interface through which the mesh admits peers by the zone's Raft log: `actors/zone/pki/` implements it.

import type { Result } from '../../runtime/index.ts';
import type { PeerId } from '../transport.ts';
import type { FederationGrant, FederationJoinRequest } from './federation-request.ts';

/** A joiner's request, after the Noise handshake has proved that the joiner holds the key of `peer`. */
export interface JoinRequest {
  readonly peer: PeerId;
  readonly tokenId: string;
  /** A signature over `joinProofBytes` with the token's key, see join-proof.ts. The secret itself is never sent. */
  readonly proof: Uint8Array;
  /**
   * What the proof covers besides this request: the protocol's name, the authority's hash, both peer ids, and a nonce
   * from each side.
   */
  readonly transcript: Uint8Array;
  /** The name that the joiner requests for its Node. */
  readonly name: string;
  /** The requested zone; empty for the zone that the token names. */
  readonly zone: string;
  readonly addresses: readonly string[];
  /** A PKCS#10 request (PEM) for the joiner's serving certificate. */
  readonly servingRequest: string;
  /** The X25519 public key (raw, 32 bytes) to which secrets for this peer are encrypted. */
  readonly sealingKey: Uint8Array;
  /** The highest format level that the joiner supports. Skein's first release does not send this field. */
  readonly level?: number | undefined;
}

/** The certificates and addresses that a new member gets. They are public, and useless without the peer's own keys. */
export interface JoinGrant {
  readonly cluster: string;
  readonly zone: string;
  /** The signed membership certificate, as encoded by membership-certificate.ts. */
  readonly membership: Uint8Array;
  /** The PEM chain for the new member's API. `apiAuthority` is the certificate authority that signed it. */
  readonly servingCertificate: string;
  readonly apiAuthority: string;
  /** Other peers and their last known addresses, to dial first. */
  readonly peers: readonly { readonly peer: PeerId; readonly addresses: readonly string[] }[];
}

/**
 * A peer's membership according to the local Raft replica. The Raft log decides who is a member; a certificate only
 * proves a key.
 */
export type MembershipState =
  | 'member'
  /** The membership was ended. */
  | 'ended'
  /** Not on the member list, although the local Raft replica is up to date. */
  | 'stranger'
  /** Unknown, because the local member list is missing or outdated. */
  | 'unknown';

/** A member's request for new certificates. */
export interface RenewalRequest {
  readonly peer: PeerId;
  /**
   * Also requests a new serving certificate: a PKCS#10 request (PEM), and the addresses of the member's API. If absent,
   * only the membership is renewed.
   */
  readonly serving?: { readonly request: string; readonly addresses: readonly string[] };
}

export interface Renewal {
  readonly membership: Uint8Array;
  /** PEM; present when it was requested. */
  readonly servingCertificate?: string;
}

export interface MembershipAuthority {
  /**
   * Checks the proof, counts a use of the token, and issues certificates. Errors: unauthorized, forbidden, invalid,
   * conflict (the name is taken), unavailable.
   */
  readonly redeem: (request: JoinRequest) => Promise<Result<JoinGrant>>;
  /**
   * Checks the proof, counts a use of the token, and adds the zone to the charter. Errors: those of `redeem`, and
   * unsupported in a zone that cannot federate yet.
   */
  readonly redeemTie: (request: FederationJoinRequest) => Promise<Result<FederationGrant>>;
  /** Issues new certificates for a member. Errors: forbidden once its membership has ended, unavailable. */
  readonly renew: (request: RenewalRequest) => Promise<Result<Renewal>>;
  /**
   * Looks up a peer whose certificate was issued at `certifiedAtMs`. A removed peer that joined again has a
   * certificate that is later than its removal.
   */
  readonly standing: (peer: PeerId, certifiedAtMs: number) => MembershipState;
}
