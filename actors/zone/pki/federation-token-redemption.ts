// Redeems a federation token: decides from the token's record whether a zone may federate with this one, and returns a
// transaction or a refusal. Pure.

import { atRevision, type KeyValue, type Transaction } from '../../../consensus/index.ts';
import type { FederationJoinRequest } from '../../../mesh/index.ts';
import { failed, ok, parseJson, SkeinError, type Result } from '../../../runtime/index.ts';
import type { ZoneEntry } from '../../objects/federation/charter.ts';
import { tokenRecords, type TokenRecord } from './records.ts';
import { usableToken } from './token-redemption.ts';

export type FederationProofCheck = (
  publicKey: Uint8Array,
  request: FederationJoinRequest,
) => boolean;

/** The new zone's data for the charter. */
export interface NewZone {
  readonly name: string;
  readonly entry: ZoneEntry;
}

export interface FederationDecision {
  readonly zone: NewZone;
  /** Counts a use of the token; absent when this zone has used it already and asks again. */
  readonly transaction?: Transaction;
}

/** Errors: unauthorized, forbidden (the token is for machines), invalid (the entry). */
export function decideFederation(
  request: FederationJoinRequest,
  found: KeyValue | undefined,
  checkProof: FederationProofCheck,
  nowMs: number,
): Result<FederationDecision> {
  const { tokenId: id, name } = request;
  const entry = readEntry(request.entry);
  if (entry === undefined) {
    return failed(new SkeinError('invalid', `zone ${name} did not send a valid identity`));
  }
  const known = found && tokenRecords.decode(found).newZone;
  const isRepeated = known?.tied.includes(entry.cluster) === true;
  const isProven = (publicKey: Uint8Array): boolean => checkProof(publicKey, request);
  const token = usableToken(id, found, isRepeated, isProven, nowMs);
  if (!token.ok) return token;
  const { newZone, usesLeft } = token.value;
  if (newZone === undefined) {
    const sentence = `the token ${id} is for joining machines to a zone, not for a new zone: create one with skein token create --new-zone ${name}`;
    return failed(new SkeinError('forbidden', sentence));
  }
  const { isWitness } = newZone;
  const zone = { name, entry: { ...entry, ...(isWitness && { isWitness }) } };
  if (isRepeated) return ok({ zone });
  const record = tokenRecords.at(id);
  const next: TokenRecord = {
    ...token.value,
    newZone: { ...newZone, tied: [...newZone.tied, entry.cluster] },
    usesLeft: usesLeft - 1,
  };
  const transaction: Transaction = {
    compare: [atRevision(record.key, found!.modRevision)],
    success: [record.put(next)],
  };
  return ok({ zone, transaction });
}

/** A zone may state its own identity, but not its role among the other zones. */
function readEntry(text: string): ZoneEntry | undefined {
  const parsed = parseJson(text) as Partial<ZoneEntry> | null | undefined;
  const { cluster, membershipKey, apiAuthority, addresses } = parsed ?? {};
  const isWhole =
    [cluster, membershipKey, apiAuthority].every((one) => typeof one === 'string') &&
    Array.isArray(addresses) &&
    addresses.every((one) => typeof one === 'string');
  return isWhole
    ? {
        cluster: cluster!,
        membershipKey: membershipKey!,
        apiAuthority: apiAuthority!,
        addresses,
      }
    : undefined;
}
