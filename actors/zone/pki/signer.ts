// The signer: signs certificates and tokens with the cluster's authority, for this peer and for others within their
// rights.

import type { Store } from '../../../consensus/index.ts';
import type { PeerId } from '../../../mesh/index.ts';
import { failed, ok, SkeinError, type Result } from '../../../runtime/index.ts';
import type { SecretKey } from '../../objects/store/sealing/secret-cipher.ts';
import { PRIVATE_CLAIMS } from '../../objects/pki/account-claims.ts';
import { isForSecret } from '../../objects/pki/token-secret.ts';
import type { AccountClaims } from '../../objects/pki/account-claims.ts';
import type { ObjectView } from '../../objects/objects.ts';
import type { AuthorityKeys } from './certificate-authority.ts';
import type { BearerClaims } from './bearer-token.ts';
import type { Issuer } from './certificate-issuer.ts';
import { notReady } from './not-ready.ts';
import { readPeer, rightsOf, type PeerRecord } from './records.ts';
import { subjectProblem, verdictOn } from './signing/request-decision.ts';
import { grantedSubject, isForOwnPod } from './signing-rights.ts';
import { subjectOf, type ClientSubject } from './x509-authority.ts';

/**
 * How long to wait for this replica to catch up: a node's request may refer to a write that this peer has not applied
 * yet.
 */
const CATCH_UP_TIMEOUT_MS = 2_000;

export interface SignerOptions {
  readonly self: PeerId;
  readonly store: Pick<Store, 'view' | 'barrier'>;
  readonly objects: Pick<ObjectView, 'get' | 'list'>;
  readonly issuer: Issuer;
  /** All keys of Secrets that this peer has. */
  readonly secretKeys?: () => readonly SecretKey[];
  /** The keys that sign for users now, while this peer holds them. */
  readonly authority: () => AuthorityKeys | undefined;
  /** Whether the owner of this bearer token may have tokens made for the account. */
  readonly mayMakeTokens: (proof: string, claims: AccountClaims) => Promise<boolean>;
}

/**
 * Signs on behalf of the requesting peer, which receives the response. Errors: unavailable (this peer has no CA keys),
 * forbidden, invalid.
 */
export interface Signer {
  /** The keys that decrypt Secrets: each member needs them for its pods. */
  readonly secretKeys: (requester: PeerId) => Result<readonly SecretKey[]>;
  readonly bearer: (requester: PeerId, claims: BearerClaims) => Promise<Result<string>>;
  readonly account: (
    requester: PeerId,
    claims: AccountClaims,
    proof: string | undefined,
  ) => Promise<Result<string>>;
  readonly client: (
    requester: PeerId,
    request: string,
    subject: ClientSubject,
    lifetimeMs: number | undefined,
  ) => Promise<Result<string>>;
}

export function createSigner(options: SignerOptions): Signer {
  const { self, store, objects, issuer, authority } = options;

  const memberOf = (peer: PeerId): PeerRecord | undefined => {
    const record = readPeer(store.view, peer);
    return record?.endedAtMs === undefined ? record : undefined;
  };

  /** Whether the condition holds now, or after this peer's replica has caught up. */
  const holdsSoon = async (holds: () => boolean): Promise<boolean> => {
    if (holds()) return true;
    const caughtUp = await store.barrier(CATCH_UP_TIMEOUT_MS);
    return caughtUp.ok && holds();
  };

  /**
   * This peer cannot verify the user behind a forwarded request, so only administrator peers are trusted to forward
   * one.
   */
  const isTrusted = (requester: PeerId): Promise<boolean> =>
    holdsSoon(() => {
      const member = memberOf(requester);
      return requester === self || (member !== undefined && rightsOf(member) === 'administrator');
    });

  const isApproved = (request: string): boolean =>
    objects.list('CertificateSigningRequest').some((one) => {
      const verdict = verdictOn(one);
      return verdict.type === 'sign' && verdict.request === request;
    });

  /** Other peers get a certificate for themselves, or for the subject of an approved request. */
  const subjectFor = async (
    requester: PeerId,
    request: string,
    asked: ClientSubject,
  ): Promise<Result<ClientSubject>> => {
    await holdsSoon(() => memberOf(requester) !== undefined);
    const member = memberOf(requester);
    if (member === undefined) return failed(refusal(requester, 'is not a member of this cluster'));
    const granted = grantedSubject(member, asked);
    if (granted !== undefined) return ok(granted);
    if (await holdsSoon(() => isApproved(request))) {
      const named = await subjectOf(request);
      if (!named.ok || subjectProblem(named.value) === undefined) return named;
    }
    return failed(refusal(member.name, `joined as a node and is not ${asked.user}`));
  };

  return {
    secretKeys: (requester) => {
      if (memberOf(requester) === undefined)
        return failed(refusal(requester, 'is not a member of this cluster'));
      const keys = options.secretKeys?.() ?? [];
      return keys.length === 0 ? failed(notReady()) : ok(keys);
    },
    bearer: async (requester, claims) => {
      const held = authority();
      if (held === undefined) return failed(notReady());
      return (await isTrusted(requester))
        ? ok(issuer.bearer(held, claims))
        : failed(notForUsers(memberOf(requester)?.name ?? requester));
    },
    account: async (requester, claims, proof) => {
      const held = authority();
      if (held === undefined) return failed(notReady());
      const isOwn = (): boolean => {
        const member = memberOf(requester);
        const podAt = (namespace: string, name: string) => objects.get('Pod', namespace, name);
        const { namespace, secret } = claims[PRIVATE_CLAIMS];
        // Any member may hold the duty that fills token Secrets, and can read them anyway.
        const isInSecret = isForSecret(
          claims,
          secret && objects.get('Secret', namespace, secret.name),
        );
        return member !== undefined && (isInSecret || isForOwnPod(member, claims, podAt));
      };
      const isAllowed =
        (await isTrusted(requester)) ||
        (await holdsSoon(isOwn)) ||
        (proof !== undefined && (await options.mayMakeTokens(proof, claims)));
      if (!isAllowed) return failed(notForUsers(memberOf(requester)?.name ?? requester));
      return ok(issuer.account(held, claims));
    },
    client: async (requester, request, subject, lifetimeMs) => {
      const held = authority();
      if (held === undefined) return failed(notReady());
      const granted = await subjectFor(requester, request, subject);
      return granted.ok ? issuer.client(held, request, granted.value, lifetimeMs) : granted;
    },
  };
}

const refusal = (name: string, why: string): SkeinError =>
  new SkeinError('forbidden', `${name} ${why}, so nothing is signed for it`);

const notForUsers = (name: string): SkeinError =>
  new SkeinError(
    'forbidden',
    `${name} joined as a node, and cannot obtain tokens for users with a client certificate: use an administrator's peer, with --peer NAME`,
  );
