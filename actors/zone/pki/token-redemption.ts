// Decides whether a join request is granted: from the log's records to a transaction or a refusal. Pure.

import { atRevision, FIRST_LEVEL } from '../../../consensus/index.ts';
import type { KeyValue, Operation, Transaction } from '../../../consensus/index.ts';
import type { JoinRequest } from '../../../mesh/index.ts';
import { failed, ok, SkeinError, type Result } from '../../../runtime/index.ts';
import { base64 } from './base64.ts';
import { decodePeer, nameKey, peerKey, peerRecords, tokenKey, tokenRecords } from './records.ts';
import type { PeerRecord, TokenRecord } from './records.ts';

/** The records that the decision was based on; the transaction fails if any of them has changed. */
export interface RedemptionRecords {
  readonly token: KeyValue | undefined;
  readonly peer: KeyValue | undefined;
  readonly name: KeyValue | undefined;
  /** The zone's format level. It may rise meanwhile, and then the Raft log refuses peers below it. */
  readonly level: number;
  /** Counts the present members that have joined with the token. */
  readonly countMembers?: () => number;
}

/** Verifies a proof with a token's public key. It is passed in, because this file has no access to cryptography. */
export type ProofCheck = (publicKey: Uint8Array, request: JoinRequest) => boolean;

/** A DNS label, like the names of Nodes. */
const nameShape = /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/;
/** The size of an X25519 key. */
const SEALING_KEY_BYTES = 32;

const remedy = 'create a new token on a member: skein token create';

/**
 * Counts a use of the token and records the peer. A present member may repeat its request with the same token without
 * another use, since the first answer may have been lost. A former member needs a token that was made after its
 * membership ended, so that nobody returns with an old one. Errors: unauthorized, forbidden, conflict, invalid.
 */
export function decideRedemption(
  request: JoinRequest,
  found: RedemptionRecords,
  checkProof: ProofCheck,
  nowMs: number,
): Result<Transaction> {
  const before = found.peer && decodePeer(found.peer);
  const isRepeated = before?.endedAtMs === undefined && before?.token === request.tokenId;
  const isProven = (publicKey: Uint8Array): boolean => checkProof(publicKey, request);
  const token = usableToken(request.tokenId, found.token, isRepeated, isProven, nowMs);
  if (!token.ok) return token;
  const refusal = refusalOf(request, found, token.value, before);
  if (refusal !== undefined) return failed(refusal);
  const { machineLimit } = token.value;
  if (machineLimit !== undefined && !isRepeated && (found.countMembers?.() ?? 0) >= machineLimit) {
    const sentence = `the token ${request.tokenId} admits ${machineLimit} machines at a time, and they are present: wait until one is removed, or print new user data with a higher --machines`;
    return failed(new SkeinError('forbidden', sentence));
  }
  const record: PeerRecord = {
    peer: request.peer,
    name: request.name,
    zone: token.value.zone,
    addresses: request.addresses,
    sealingKey: base64(request.sealingKey),
    // Certificates are valid from this time. It is always after the end of the former membership, whatever the clocks
    // say.
    admittedAtMs: Math.max(nowMs, (before?.endedAtMs ?? 0) + 1),
    ...(token.value.rights !== undefined && { rights: token.value.rights }),
    token: request.tokenId,
    ...(machineLimit !== undefined && { isEphemeral: true }),
    ...(before?.goneIncarnation !== undefined && { goneIncarnation: before.goneIncarnation }),
  };
  return ok({
    compare: [
      atRevision(tokenKey(request.tokenId), found.token?.modRevision),
      atRevision(peerKey(request.peer), found.peer?.modRevision),
      atRevision(nameKey(request.name), found.name?.modRevision),
    ],
    success: [
      ...(isRepeated ? [] : [used(request.tokenId, token.value)]),
      peerRecords.at(request.peer).put(record),
      { type: 'put', key: nameKey(request.name), value: request.peer },
      ...freedName(before, request.name),
    ],
  });
}

/** Without a valid proof, the response does not reveal the state of the token. */
export function usableToken(
  id: string,
  found: KeyValue | undefined,
  isRepeated: boolean,
  isProven: (publicKey: Uint8Array) => boolean,
  nowMs: number,
): Result<TokenRecord> {
  const unauthorized = (sentence: string) => failed(new SkeinError('unauthorized', sentence));
  if (found === undefined) {
    return unauthorized(
      `the token ${id} is unknown: it was not created in this cluster, or expired long ago; ${remedy}`,
    );
  }
  const token = tokenRecords.decode(found);
  if (!isProven(Buffer.from(token.publicKey, 'base64'))) {
    return unauthorized(
      `the token ${id} failed verification: its secret is wrong, or the proof was made for another handshake; copy the whole token, or ${remedy}`,
    );
  }
  if (token.revokedAtMs !== undefined) {
    return unauthorized(`the token ${id} was revoked at ${at(token.revokedAtMs)}; ${remedy}`);
  }
  if (token.expiresAtMs <= nowMs) {
    return unauthorized(`the token ${id} expired at ${at(token.expiresAtMs)}; ${remedy}`);
  }
  if (token.usesLeft < 1 && !isRepeated) {
    const peers = token.uses === 1 ? '1 peer, which has' : `${token.uses} peers, which have`;
    return unauthorized(`the token ${id} is used up: it was for ${peers} joined; ${remedy}`);
  }
  return ok(token);
}

function refusalOf(
  request: JoinRequest,
  found: RedemptionRecords,
  token: TokenRecord,
  before: PeerRecord | undefined,
): SkeinError | undefined {
  if (token.newZone !== undefined) {
    return new SkeinError(
      'forbidden',
      `the token ${request.tokenId} is for a new zone, ${token.zone}, not for a machine of this one; ${remedy}`,
    );
  }
  const { level = FIRST_LEVEL } = request;
  if (level < found.level) {
    return new SkeinError(
      'forbidden',
      `the skein release on this machine is too old for this cluster: it supports format level ${level}, and the cluster is at level ${found.level}; install the version that its peers run (skein peers), then join again with the same token`,
    );
  }
  if (request.zone !== '' && token.zone !== request.zone) {
    return new SkeinError(
      'forbidden',
      `the token is for zone ${token.zone}, not ${request.zone}; omit --zone, or use a token for that zone`,
    );
  }
  // Name and key are used in certificates, in keys of the log and for encryption, so they are checked here regardless
  // of the joiner's own checks.
  if (!nameShape.test(request.name)) {
    return new SkeinError(
      'invalid',
      `${JSON.stringify(request.name)} is not a valid peer name: use at most 63 lower-case letters, digits and inner "-"; choose another with --name`,
    );
  }
  if (request.sealingKey.length !== SEALING_KEY_BYTES) {
    return new SkeinError('invalid', `a sealing key must have ${SEALING_KEY_BYTES} bytes`);
  }
  if (before?.endedAtMs !== undefined && !isNewer(found.token, found.peer)) {
    return new SkeinError(
      'forbidden',
      `the membership of ${before.name} was ended at ${at(before.endedAtMs)}, after this token was created: it can only rejoin with a newer token; ${remedy}`,
    );
  }
  if (found.name !== undefined && found.name.value !== request.peer) {
    return new SkeinError(
      'conflict',
      `the name ${request.name} belongs to another peer (${found.name.value}); choose another with --name, or remove that peer: skein peers remove ${request.name}`,
    );
  }
  return undefined;
}

/**
 * Whether the token was created after the membership ended. Compares store revisions, which depend on no clock; the
 * record of an ended membership is never written again.
 */
const isNewer = (token: KeyValue | undefined, ended: KeyValue | undefined): boolean =>
  (token?.createRevision ?? 0) > (ended?.modRevision ?? 0);

/** A token for ephemeral machines is written unchanged, so that concurrent joins conflict and none exceeds its limit. */
const used = (id: string, token: TokenRecord): Operation => ({
  type: 'put',
  key: tokenKey(id),
  value: JSON.stringify({
    ...token,
    usesLeft: token.usesLeft - Number(token.machineLimit === undefined),
  } satisfies TokenRecord),
});

/** A former member may have lost its name to another peer. */
const freedName = (before: PeerRecord | undefined, name: string): readonly Operation[] =>
  before === undefined || before.endedAtMs !== undefined || before.name === name
    ? []
    : [{ type: 'delete', key: nameKey(before.name) }];

const at = (ms: number): string => new Date(ms).toISOString();
