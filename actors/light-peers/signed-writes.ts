// A light peer signs its writes, because they reach the leader through a full peer and the write guard decides by author.

import { z } from 'zod';
import type { Operation, Proposal, Transaction } from '../../consensus/index.ts';
import type { PeerSigner } from '../../mesh/index.ts';
import { SkeinError } from '../../runtime/index.ts';

const PREFIX = 'signed ';

const envelope = z.object({
  peer: z.string(),
  behalf: z.string().optional(),
  signature: z.string(),
});

/** Fields that are left out have the defaults that decoding a command gives them. */
const fieldsOf = (one: Operation): readonly unknown[] =>
  one.type === 'put'
    ? [one.type, one.key, one.value, one.lease ?? 0]
    : [one.type, one.key, one.end ?? null, one.type === 'range' ? (one.limit ?? 0) : 0];

function signedBytes(
  { compare, success, failure = [] }: Transaction,
  behalf: string | undefined,
): Uint8Array {
  const conditions = compare.map(({ target, key, end, is, to }) => [
    target,
    key,
    end ?? null,
    is,
    to,
  ]);
  // The signature covers every field that decides what the write does, and on whose behalf. A full peer could change
  // any field that is left out here. Arrays keep the bytes independent of the order of keys. There is no nonce, so a
  // full peer can replay a write whose comparisons still hold.
  const fields = [behalf ?? null, conditions, success.map(fieldsOf), failure.map(fieldsOf)];
  // The first line keeps a signature that the peer's key made for another purpose from passing as a write.
  return Buffer.from(`skein light write\n${JSON.stringify(fields)}`);
}

/** The `onBehalfOf` with which a full peer proposes a light peer's transaction. */
export function signWrite(
  signer: PeerSigner,
  peer: string,
  transaction: Transaction,
  behalf: string | undefined,
): string {
  const signature = Buffer.from(signer.sign(signedBytes(transaction, behalf))).toString('base64');
  return PREFIX + JSON.stringify({ peer, behalf, signature });
}

/** The proposal as its author made it. Throws for a malformed signature. */
export function asAuthored(signer: PeerSigner, proposal: Proposal): Proposal | SkeinError {
  const { onBehalfOf, transaction } = proposal;
  // An unsigned write keeps its proposer as its author, so a full peer that strips a signature gains no rights by it.
  if (onBehalfOf?.startsWith(PREFIX) !== true) return proposal;
  const { peer, behalf, signature } = envelope.parse(JSON.parse(onBehalfOf.slice(PREFIX.length)));
  // `isOwn` is false even if the leader forwarded the write. Otherwise a light peer that follows the leader could write
  // with the leader's rights.
  return signer.verify(peer, signedBytes(transaction, behalf), Buffer.from(signature, 'base64'))
    ? { peer, isOwn: false, onBehalfOf: behalf, transaction }
    : new SkeinError('forbidden', `the write does not have the signature of peer ${peer}`, {
        reason: 'judged',
      });
}
