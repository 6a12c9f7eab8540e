// Creates, lists and revokes join tokens. The store has only their public keys; only the user gets the token's text.

import {
  absentKey,
  type Store,
  type StoreView,
  type Transaction,
} from '../../../consensus/index.ts';
import { formatToken, generateToken, tokenKey as keyOfSecret } from '../../../mesh/index.ts';
import { failed, ok, SkeinError, type Clock, type Result } from '../../../runtime/index.ts';
import type { Behalf } from '../../objects/store/write-origin.ts';
import { inNameOf } from '../../objects/store/object-store.ts';
import { base64 } from './base64.ts';
import { tokenRecords, tokensEnd, tokensPrefix } from './records.ts';
import type { MemberRights, TokenRecord } from './records.ts';

/** The most tokens in the log, including those that expired within the last week. */
const TOKENS_LIMIT = 1_000;
/** The most machines that one token admits. Up to release 0.5.0 it was also the default. */
export const USES_LIMIT = 10_000;
/** How often a decision is repeated when a use of the token was counted meanwhile. */
const ATTEMPTS_LIMIT = 8;

export interface NewToken {
  readonly token: string;
  /** Milliseconds since the Unix epoch. */
  readonly expiresAtMs: number;
}

export interface TokenRequest {
  readonly ttlMs: number;
  readonly uses: number;
  readonly zone: string;
  readonly rights: MemberRights;
  /** Set if the token admits a new zone named `zone`, and no machines. */
  readonly newZone?: { readonly isWitness: boolean };
  /** Set if the token admits only ephemeral machines, this many at a time. */
  readonly machineLimit?: number;
  /** The user who creates the token. */
  readonly createdBy: string;
  /** On whose behalf the token is written, for the leader's write guard. */
  readonly behalf: Behalf;
}

export type TokenState = 'usable' | 'used-up' | 'expired' | 'revoked';

/** A token without its secret, which is not stored anywhere. */
export interface TokenSummary extends Omit<TokenRecord, 'publicKey'> {
  readonly id: string;
  readonly state: TokenState;
}

/** Errors: overloaded (too many tokens), conflict, and those of `transact`. */
export async function createJoinToken(
  store: Store,
  clock: Clock,
  authorityHash: Uint8Array,
  request: TokenRequest,
): Promise<Result<NewToken>> {
  if (store.view.count(tokensPrefix, tokensEnd) >= TOKENS_LIMIT) {
    const sentence = `the limit of ${TOKENS_LIMIT} join tokens is reached: use an existing one (skein token list), or wait until some are deleted, a week after they expire`;
    return failed(new SkeinError('overloaded', sentence));
  }
  const { newZone } = request;
  const generated = generateToken(authorityHash);
  const token = newZone === undefined ? generated : { ...generated, newZone: request.zone };
  const createdAtMs = clock.wallMs();
  const expiresAtMs = createdAtMs + request.ttlMs;
  const { uses, zone, rights, createdBy } = request;
  const record: TokenRecord = {
    publicKey: base64(keyOfSecret(token.secret).publicKey),
    zone,
    rights,
    ...(newZone !== undefined && {
      newZone: { ...(newZone.isWitness && { isWitness: true }), tied: [] },
    }),
    ...(request.machineLimit !== undefined && { machineLimit: request.machineLimit }),
    uses,
    usesLeft: uses,
    createdBy,
    createdAtMs,
    expiresAtMs,
  };
  const write = tokenRecords.at(token.id).put(record);
  const transaction: Transaction = { compare: [absentKey(write.key)], success: [write] };
  const written = await store.transact(transaction, inNameOf(request.behalf));
  if (!written.ok) return written;
  if (written.value.succeeded) return ok({ token: formatToken(token), expiresAtMs });
  return failed(new SkeinError('conflict', 'a token with this id already exists: try again'));
}

/** All tokens in the log, by id. */
export const listJoinTokens = (view: StoreView, nowMs: number): readonly TokenSummary[] =>
  [...tokenRecords.list(view)].map(([id, token]) => summaryOf(id, token, nowMs));

/** The usable tokens that admit as many permanent machines as a token can. */
export const unlimitedTokens = (view: StoreView, nowMs: number): readonly TokenSummary[] =>
  listJoinTokens(view, nowMs).filter(
    ({ state, uses, machineLimit }) =>
      state === 'usable' && uses === USES_LIMIT && machineLimit === undefined,
  );

/** Revokes a token for every peer at once. Errors: not-found, conflict, and those of `transact`. */
export async function revokeJoinToken(
  store: Store,
  clock: Clock,
  id: string,
  behalf: Behalf,
): Promise<Result<TokenSummary>> {
  const record = tokenRecords.at(id);
  for (let attempt = 0; attempt < ATTEMPTS_LIMIT; attempt++) {
    const token = record.read(store.view);
    if (token === undefined) {
      return failed(new SkeinError('not-found', `no join token has the id ${id}`));
    }
    const nowMs = clock.wallMs();
    if (token.revokedAtMs !== undefined) return ok(summaryOf(id, token, nowMs));
    const revoked = { ...token, revokedAtMs: nowMs };
    const written = await store.transact(record.swap(store.view, revoked), inNameOf(behalf));
    if (!written.ok) return written;
    if (written.value.succeeded) return ok(summaryOf(id, revoked, nowMs));
  }
  return failed(
    new SkeinError('conflict', `too many peers are joining with the token ${id}: try again`),
  );
}

function summaryOf(id: string, record: TokenRecord, nowMs: number): TokenSummary {
  const { publicKey: _, ...token } = record;
  return { ...token, id, state: stateOf(token, nowMs) };
}

function stateOf(
  { revokedAtMs, expiresAtMs, usesLeft }: Omit<TokenRecord, 'publicKey'>,
  nowMs: number,
): TokenState {
  if (revokedAtMs !== undefined) return 'revoked';
  if (expiresAtMs <= nowMs) return 'expired';
  return usesLeft < 1 ? 'used-up' : 'usable';
}
