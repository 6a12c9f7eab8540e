// Issues the certificates that the authority signs: for members, for API servers and for API clients.

import { issueCertificate, signEd25519 } from '../../../mesh/index.ts';
import type { JoinRequest, PeerId } from '../../../mesh/index.ts';
import type { Clock, Random, Result } from '../../../runtime/index.ts';
import { failed, ok, randomHex, SkeinError } from '../../../runtime/index.ts';
import type { AccountClaims } from '../../objects/pki/account-claims.ts';
import { issueAccountToken } from './account-token.ts';
import type { AuthorityKeys } from './certificate-authority.ts';
import { issueBearerToken, type BearerClaims } from './bearer-token.ts';
import {
  generationOf,
  signClient,
  signEs256,
  signServing,
  validity,
  WRITTEN_MS,
  type ClientSubject,
} from './x509-authority.ts';

/** As in Kubernetes, a certificate whose lifetime was requested is valid from at most this long before it was signed. */
const REQUESTED_BACKDATE_MS = 5 * 60_000;

/** How long certificates are valid. */
export interface Lifetimes {
  readonly membershipMs: number;
  readonly servingMs: number;
  readonly clientMs: number;
}

const DAY_MS = 86_400_000;

/**
 * The default certificate lifetimes. After a recovery from an old Raft replica, a peer may be on no member list, but
 * its API can still be reached for a year.
 */
export const usualLifetimes: Lifetimes = {
  membershipMs: 400 * DAY_MS,
  servingMs: 365 * DAY_MS,
  clientMs: 365 * DAY_MS,
};

export interface Issuer {
  readonly membership: (
    authority: AuthorityKeys,
    claims: {
      readonly cluster: string;
      readonly peer: PeerId;
      readonly zone: string;
      /** The earliest start of validity: the certificate is valid from now or from this time, whichever is later. */
      readonly notBeforeMs: number;
    },
  ) => Uint8Array;
  /**
   * Signs a serving certificate for a peer's API, which containers reach at `apiAddress`. Errors: invalid, when the
   * request was not signed with its own key.
   */
  readonly serving: (
    authority: AuthorityKeys,
    request: Pick<JoinRequest, 'name' | 'addresses' | 'servingRequest'>,
    apiAddress: string,
  ) => Promise<Result<string>>;
  /** Signs a bearer token for the API. */
  readonly bearer: (authority: AuthorityKeys, claims: BearerClaims) => string;
  /** Signs a token for a ServiceAccount. */
  readonly account: (authority: AuthorityKeys, claims: AccountClaims) => string;
  /** Signs a client certificate. It is valid for `lifeMs` if that is shorter than the default. */
  readonly client: (
    authority: AuthorityKeys,
    request: string,
    subject: ClientSubject,
    lifetimeMs?: number,
  ) => Promise<Result<string>>;
}

export function createIssuer(
  clock: Clock,
  random: Random,
  lifetimes: Lifetimes = usualLifetimes,
): Issuer {
  return {
    membership: (authority, { cluster, peer, zone, notBeforeMs }) => {
      const notBefore = Math.max(clock.wallMs(), notBeforeMs);
      const notAfter = Math.max(notBefore, WRITTEN_MS) + lifetimes.membershipMs;
      const serial = randomHex(random, 8);
      return issueCertificate({ v: 1, cluster, peer, zone, notBefore, notAfter, serial }, (bytes) =>
        signEd25519(authority.membershipSeed, bytes),
      );
    },
    bearer: (authority, claims) =>
      issueBearerToken(claims, (bytes) => signEd25519(authority.membershipSeed, bytes)),
    account: (authority, claims) => {
      const sign = (bytes: Uint8Array): Uint8Array => signEs256(authority.api, bytes);
      return issueAccountToken(claims, sign, generationOf(authority.api.certificate));
    },
    serving: (authority, { name, addresses, servingRequest }, apiAddress) => {
      const hosts = addresses.map((address) =>
        address.replace(/:\d+$/, '').replace(/^\[|\]$/g, ''),
      );
      const period = validity(clock.wallMs(), lifetimes.servingMs);
      return signed(
        signServing(authority.api, servingRequest, name, [apiAddress, ...hosts], period),
      );
    },
    client: (authority, request, subject, lifetimeMs) => {
      const nowMs = clock.wallMs();
      const usual = validity(nowMs, Math.min(lifetimeMs ?? Infinity, lifetimes.clientMs));
      const earliestMs = lifetimeMs === undefined ? 0 : nowMs - REQUESTED_BACKDATE_MS;
      const period = { ...usual, notBeforeMs: Math.max(usual.notBeforeMs, earliestMs) };
      return signed(signClient(authority.api, request, subject, period));
    },
  };
}

async function signed(certificate: Promise<string>): Promise<Result<string>> {
  try {
    return ok(await certificate);
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    return failed(new SkeinError('invalid', `the certificate request was refused: ${reason}`));
  }
}
