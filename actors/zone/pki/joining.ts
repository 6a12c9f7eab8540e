// Admits joining peers and signs certificates: locally if this peer holds the CA keys, otherwise through a peer that
// does.

import { joiningProtocol, type JoiningMessage } from './joining-protocol.ts';
import { levelOf, type Store, type StoreView } from '../../../consensus/index.ts';
import type {
  JoinGrant,
  JoinRequest,
  MembershipAuthority,
  PeerId,
  Renewal,
  RenewalRequest,
  FederationJoinRequest,
} from '../../../mesh/index.ts';
import type { ActorRef, ActorSystem, Clock, Result } from '../../../runtime/index.ts';
import { createTurns, failed, formatAddress, ok, SkeinError } from '../../../runtime/index.ts';
import type { AccountClaims } from '../../objects/pki/account-claims.ts';
import type { SecretKey } from '../../objects/store/sealing/secret-cipher.ts';
import { apiAddressOf, networkOf } from '../../objects/routing/zone-network.ts';
import { inNameOf } from '../../objects/store/object-store.ts';
import type { Authority, AuthorityKeys } from './certificate-authority.ts';
import type { BearerClaims } from './bearer-token.ts';
import type { Issuer } from './certificate-issuer.ts';
import { notReady } from './not-ready.ts';
import {
  clusterKey,
  clusterRecord,
  decodePeer,
  nameKey,
  peerKey,
  peersEnd,
  peersPrefix,
  storedPeers,
  tokenKey,
} from './records.ts';
import { decideRedemption, type ProofCheck } from './token-redemption.ts';
import type { Signer } from './signer.ts';
import { lookUpMembership } from './membership-lookup.ts';
import { decideFederation } from './federation-token-redemption.ts';
import type { NewZone, FederationProofCheck } from './federation-token-redemption.ts';
import type { ClientSubject } from './x509-authority.ts';

/** How often a decision is repeated when another write was faster. */
const ATTEMPTS_LIMIT = 8;
/** How long a peer without the CA keys waits for a response from a peer that has them. */
const FORWARD_TIMEOUT_MS = 8_000;
/** How many peers are asked, one after the other. */
const FORWARDS_LIMIT = 3;
/** How many members are introduced to a joiner; it learns of the others through the mesh. */
const INTRODUCED_PEERS = 16;

export interface JoiningOptions {
  readonly store: Store;
  readonly system: ActorSystem;
  readonly clock: Clock;
  readonly checkProof: ProofCheck;
  readonly checkFederationProof: FederationProofCheck;
  readonly issuer: Issuer;
  /** Signs certificates and tokens, while this peer holds the authority. */
  readonly signer: Signer;
  /** The authority, while this peer holds it. */
  readonly authority: () => Authority | undefined;
  /** The keys that sign API certificates, if they differ from those of the authority. */
  readonly apiKeys?: () => AuthorityKeys | undefined;
  /** Reachable peers that may have the authority, best first. */
  readonly holders: () => readonly PeerId[];
}

export interface JoiningService extends Omit<MembershipAuthority, 'redeemTie'> {
  /** Checks and counts the use of a token for a new zone. Errors: those of `decideFederation`, unavailable. */
  readonly redeemTie: (request: FederationJoinRequest) => Promise<Result<NewZone>>;
  /** The encryption keys for Secrets, from a peer that stores them. Errors: unavailable. */
  readonly secretKeys: () => Promise<Result<readonly SecretKey[]>>;
  /** Signs a bearer token for the API. Errors: unavailable, forbidden. */
  readonly signBearer: (claims: BearerClaims) => Promise<Result<string>>;
  /**
   * Signs a token for a ServiceAccount. `proof` is the bearer token of the user who asked for it. Errors: unavailable,
   * forbidden.
   */
  readonly signAccount: (claims: AccountClaims, proof?: string) => Promise<Result<string>>;
  /** Signs a PKCS#10 request (PEM) for a client of the API, for a year or `lifeMs`. Errors: unavailable, invalid, forbidden. */
  readonly signClient: (
    request: string,
    subject: ClientSubject,
    lifetimeMs?: number,
  ) => Promise<Result<string>>;
}

export function createJoiningService(options: JoiningOptions): JoiningService {
  const { store, clock } = options;
  const self = options.system.peer;

  /** Each use of a token changes its record, so only one of several concurrent redemptions could succeed. */
  const inTurn = createTurns();

  const redeemHere = async (
    request: JoinRequest,
    authority: Authority,
  ): Promise<Result<JoinGrant>> => {
    const giveUpAtMs = clock.monotonicMs() + FORWARD_TIMEOUT_MS;
    const current = await store.barrier(FORWARD_TIMEOUT_MS);
    if (!current.ok) return current;
    const listed = await inTurn(request.tokenId, () => list(request, giveUpAtMs));
    return listed.ok ? grant(request, authority) : listed;
  };

  const list = async (request: JoinRequest, giveUpAtMs: number): Promise<Result<void>> => {
    for (let attempt = 0; attempt < ATTEMPTS_LIMIT && clock.monotonicMs() < giveUpAtMs; attempt++) {
      const decided = decideRedemption(
        request,
        {
          token: store.view.get(tokenKey(request.tokenId)),
          peer: store.view.get(peerKey(request.peer)),
          name: store.view.get(nameKey(request.name)),
          level: levelOf(store.view),
          countMembers: () =>
            storedPeers(store.view).filter(
              ({ token, endedAtMs }) => token === request.tokenId && endedAtMs === undefined,
            ).length,
        },
        options.checkProof,
        clock.wallMs(),
      );
      if (!decided.ok) return decided;
      const written = await store.transact(decided.value, inNameOf({ type: 'authority' }));
      if (!written.ok) return written;
      if (written.value.succeeded) return ok(undefined);
    }
    return failed(new SkeinError('overloaded', 'too many peers are joining at once: try again'));
  };

  const redeemFederationHere = async (request: FederationJoinRequest): Promise<Result<NewZone>> => {
    const current = await store.barrier(FORWARD_TIMEOUT_MS);
    if (!current.ok) return current;
    for (let attempt = 0; attempt < ATTEMPTS_LIMIT; attempt++) {
      const token = store.view.get(tokenKey(request.tokenId));
      const decided = decideFederation(
        request,
        token,
        options.checkFederationProof,
        clock.wallMs(),
      );
      if (!decided.ok) return decided;
      const { zone, transaction } = decided.value;
      if (transaction === undefined) return ok(zone);
      const written = await store.transact(transaction, inNameOf({ type: 'authority' }));
      if (!written.ok) return written;
      if (written.value.succeeded) return ok(zone);
    }
    return failed(
      new SkeinError('unavailable', 'too many zones are using this token at once: try again'),
    );
  };

  const apiAddress = (): string => apiAddressOf(networkOf(store.view));

  const grant = async (request: JoinRequest, authority: Authority): Promise<Result<JoinGrant>> => {
    const cluster = store.view.get(clusterKey);
    const record = store.view.get(peerKey(request.peer));
    if (cluster === undefined || record === undefined) return failed(notReady());
    const { name } = clusterRecord.decode(cluster);
    const { zone, admittedAtMs } = decodePeer(record);
    const peers = introductionsFor(store.view, request.peer);
    const serving = await options.issuer.serving(authority, request, apiAddress());
    if (!serving.ok) return serving;
    return ok({
      cluster: name,
      zone,
      membership: options.issuer.membership(authority, {
        cluster: name,
        peer: request.peer,
        zone,
        notBeforeMs: admittedAtMs,
      }),
      servingCertificate: serving.value,
      apiAuthority: authority.api.certificate,
      peers,
    });
  };

  const renewHere = async (
    renewal: RenewalRequest,
    authority: Authority,
  ): Promise<Result<Renewal>> => {
    const cluster = store.view.get(clusterKey);
    const kv = store.view.get(peerKey(renewal.peer));
    if (cluster === undefined || kv === undefined) return failed(notReady());
    const { zone, name, admittedAtMs, endedAtMs } = decodePeer(kv);
    if (endedAtMs !== undefined) return failed(endedMembership(renewal.peer));
    const membership = options.issuer.membership(authority, {
      cluster: clusterRecord.decode(cluster).name,
      peer: renewal.peer,
      zone,
      notBeforeMs: admittedAtMs,
    });
    if (renewal.serving === undefined) return ok({ membership });
    const { request: servingRequest, addresses } = renewal.serving;
    const serving = await options.issuer.serving(
      options.apiKeys?.() ?? authority,
      { name, addresses, servingRequest },
      apiAddress(),
    );
    return serving.ok ? ok({ membership, servingCertificate: serving.value }) : serving;
  };

  /**
   * Redeems the token through another peer. The answer waits until this peer's replica lists the joiner, which will
   * dial this peer next.
   */
  const redeemRemotely = async (request: JoinRequest): Promise<Result<JoinGrant>> => {
    const granted = await askHolder<JoinGrant>((replyTo) => ({ type: 'redeem', request, replyTo }));
    if (granted.ok) await store.barrier(FORWARD_TIMEOUT_MS);
    return granted;
  };

  /** Asks the peers with the authority, one after the other, until one answers. */
  const askHolder = async <T>(
    makeRequest: (replyTo: ActorRef<Result<T>>) => JoiningMessage,
  ): Promise<Result<T>> => {
    let last: Result<T> = failed(notReady());
    for (const peer of options.holders().slice(0, FORWARDS_LIMIT)) {
      const ref = options.system.ref<JoiningMessage>(
        formatAddress({ peer, path: joiningProtocol.path }),
      );
      const response = await options.system.ask<JoiningMessage, Result<T>>(
        ref,
        makeRequest,
        FORWARD_TIMEOUT_MS,
      );
      if (response.ok) return restored(response.value);
      last = response;
    }
    return last;
  };

  return {
    redeem: (request) => {
      const authority = options.authority();
      return authority === undefined ? redeemRemotely(request) : redeemHere(request, authority);
    },
    redeemTie: (request) =>
      options.authority() === undefined
        ? askHolder((replyTo) => ({ type: 'redeem-tie', request, replyTo }))
        : redeemFederationHere(request),
    renew: (renewal) => {
      const authority = options.authority();
      return authority === undefined
        ? askHolder((replyTo) => ({ type: 'renew', wish: renewal, replyTo }))
        : renewHere(renewal, authority);
    },
    secretKeys: () => askHolder((replyTo) => ({ type: 'secret-keys', replyTo })),
    signBearer: (claims) =>
      options.authority() === undefined
        ? askHolder((replyTo) => ({ type: 'sign-bearer', claims, replyTo }))
        : options.signer.bearer(self, claims),
    signAccount: (claims, proof) => {
      const proven = proof === undefined ? {} : { proof };
      return options.authority() === undefined
        ? askHolder((replyTo) => ({ type: 'sign-account', claims, ...proven, replyTo }))
        : options.signer.account(self, claims, proof);
    },
    signClient: (request, subject, lifetimeMs) => {
      const lifetime = lifetimeMs === undefined ? {} : { lifeMs: lifetimeMs };
      return options.authority() === undefined
        ? askHolder((replyTo) => ({ type: 'sign-client', request, subject, ...lifetime, replyTo }))
        : options.signer.client(self, request, subject, lifetimeMs);
    },
    standing: (peer, certifiedAtMs) => lookUpMembership(store, peer, certifiedAtMs),
  };
}

/** The members whose ids follow the joiner's, so that joiners of a large zone do not all dial the same ones. */
function introductionsFor(view: StoreView, joiner: PeerId): JoinGrant['peers'] {
  const own = peerKey(joiner);
  const found = [];
  for (const kv of [...view.range(`${own}\0`, peersEnd).kvs, ...view.range(peersPrefix, own).kvs]) {
    const { peer, addresses, endedAtMs } = decodePeer(kv);
    if (endedAtMs === undefined) found.push({ peer, addresses });
    if (found.length === INTRODUCED_PEERS) break;
  }
  return found;
}

/** An error from another peer is plain data, so it is converted back to its class. */
function restored<T>(result: Result<T>): Result<T> {
  if (result.ok) return result;
  const { code, message } = result.error;
  return failed(new SkeinError(code, message));
}

const endedMembership = (peer: PeerId): SkeinError =>
  new SkeinError('forbidden', `the membership of peer ${peer} was ended`);
