// The gossip messages between the meshes of two peers: one kind byte, then msgpackr, checked on arrival.

import { z } from 'zod';
import { failed, isObject, ok, pack, SkeinError, unpack, type Result } from '../runtime/index.ts';
import { BUCKET_COUNT, type ItemHash } from './bucket-hash.ts';
import { factsHint, factsMessages, packedFacts } from './facts/facts-message.ts';
import type { FactsHint, FactsMessage } from './facts/facts-message.ts';
import type { MemberUpdate } from './membership/member-claim.ts';
import type { PeerId } from './transport.ts';

/** The first byte of a frame with mesh gossip in format version 2. */
export const GOSSIP_V2 = 0x04;

/** The most membership claims in one message; more claims are split over several messages. */
export const CLAIMS_PER_MESSAGE = 64;

/** The most items in one message, equal to the maximum number of members. */
export const ITEMS_PER_MESSAGE = 16_384;

/** The longest peer id, address or key of a fact. */
const TEXT_LIMIT = 256;

export type GossipMessage =
  /** A probe, which expects an ack. Every probe piggybacks membership updates. */
  | { readonly type: 'ping'; readonly seq: number; readonly updates: readonly MemberUpdate[] }
  | { readonly type: 'ack'; readonly seq: number; readonly updates: readonly MemberUpdate[] }
  /** Asks the receiver to probe `target` in place of the sender. */
  | { readonly type: 'ping-request'; readonly seq: number; readonly target: PeerId }
  | { readonly type: 'nack'; readonly seq: number }
  | { readonly type: 'updates'; readonly updates: readonly MemberUpdate[] }
  /** Starts a comparison of member lists; equal hashes end the comparison at once. */
  | { readonly type: 'members-hash'; readonly hash: number }
  | { readonly type: 'members-buckets'; readonly hashes: readonly number[] }
  /** All items that one side has in the buckets that differ. */
  | {
      readonly type: 'members-items';
      readonly buckets: readonly number[];
      readonly items: readonly ItemHash[];
    }
  /** The claims that the other side lacks, and the peers whose claims the sender requests. */
  | {
      readonly type: 'members-claims';
      readonly claims: readonly MemberUpdate[];
      readonly wanted: readonly PeerId[];
    }
  | FactsMessage;

/** A message that is published to all peers at once, a few times a second in the whole cluster. */
export type Hint = { readonly type: 'updates'; readonly update: MemberUpdate } | FactsHint;

/**
 * The origin to whose budget a hint is charged. Each peer has separate budgets for its facts and for membership updates
 * about it.
 */
export const originOf = (hint: Hint): string =>
  hint.type === 'updates' ? `updates ${hint.update.peer}` : `facts ${hint.newest.peer}`;

const text = z.string().max(TEXT_LIMIT);
const count = z.number().int().nonnegative();

const STATUSES = ['alive', 'suspect', 'dead', 'left'] as const;

/** There are many membership claims, so they are encoded without field names. */
const update = z
  .tuple([
    text,
    z.number().int().min(0).max(3),
    count,
    z.array(text).max(16),
    z.instanceof(Uint8Array).refine((bytes) => bytes.length <= 64, 'a signature has 64 bytes'),
    text.nullable(),
  ])
  .transform(([peer, status, incarnation, addresses, signature, by]): MemberUpdate => ({
    peer,
    status: STATUSES[status]!,
    incarnation,
    addresses,
    signature,
    ...(by === null ? {} : { by }),
  }));
const updates = z.array(update).max(CLAIMS_PER_MESSAGE);
const item = z.tuple([text, count]).transform(([peer, hash]): ItemHash => ({ peer, hash }));

const gossipMessage = z.discriminatedUnion('type', [
  z.object({ type: z.literal('ping'), seq: count, updates }),
  z.object({ type: z.literal('ack'), seq: count, updates }),
  z.object({ type: z.literal('ping-request'), seq: count, target: text }),
  z.object({ type: z.literal('nack'), seq: count }),
  z.object({ type: z.literal('updates'), updates }),
  z.object({ type: z.literal('members-hash'), hash: count }),
  z.object({ type: z.literal('members-buckets'), hashes: z.array(count).max(BUCKET_COUNT) }),
  z.object({
    type: z.literal('members-items'),
    buckets: z.array(count.max(BUCKET_COUNT - 1)).max(BUCKET_COUNT),
    items: z.array(item).max(ITEMS_PER_MESSAGE),
  }),
  z.object({
    type: z.literal('members-claims'),
    claims: updates,
    wanted: z.array(text).max(ITEMS_PER_MESSAGE),
  }),
  ...factsMessages,
]);

const hint = z.discriminatedUnion('type', [
  z.object({ type: z.literal('updates'), update }),
  factsHint,
]);

/** The names that released peers use for these fields, and for the type `updates`. */
const WIRE_NAMES: ReadonlyMap<unknown, string> = new Map([
  ['updates', 'news'],
  ['isChanged', 'isNews'],
]);
const OWN_NAMES: ReadonlyMap<unknown, string> = new Map(
  [...WIRE_NAMES].map(([own, wire]) => [wire, String(own)]),
);

function withNames(message: unknown, names: typeof WIRE_NAMES): unknown {
  if (!isObject(message)) return message;
  const fields = Object.entries(message).map(([field, value]) => [
    names.get(field) ?? field,
    field === 'type' ? (names.get(value) ?? value) : value,
  ]);
  return Object.fromEntries(fields);
}

export function encodeGossip(message: GossipMessage | Hint): Uint8Array {
  const body = pack(
    withNames(isOfFacts(message) ? packedFacts(message) : toWire(message), WIRE_NAMES),
  );
  const frame = new Uint8Array(body.length + 1);
  frame[0] = GOSSIP_V2;
  frame.set(body, 1);
  return frame;
}

const isOfFacts = (message: GossipMessage | Hint): message is FactsMessage | FactsHint =>
  message.type.startsWith('facts');

function toWire(message: Exclude<GossipMessage | Hint, FactsMessage | FactsHint>): unknown {
  switch (message.type) {
    case 'ping':
    case 'ack':
      return { ...message, updates: message.updates.map(claimToWire) };
    case 'updates':
      return 'update' in message
        ? { ...message, update: claimToWire(message.update) }
        : { ...message, updates: message.updates.map(claimToWire) };
    case 'members-items':
      return { ...message, items: message.items.map(({ peer, hash }) => [peer, hash]) };
    case 'members-claims':
      return { ...message, claims: message.claims.map(claimToWire) };
    default:
      return message;
  }
}

function claimToWire(claim: MemberUpdate): unknown {
  const { peer, status, incarnation, addresses, signature, by } = claim;
  return [peer, STATUSES.indexOf(status), incarnation, addresses, signature, by ?? null];
}

/** Errors: unsupported (another version), corrupt. */
export function decodeGossip(frame: Uint8Array): Result<GossipMessage> {
  return decode(frame, gossipMessage);
}

/** Errors: unsupported (another version), corrupt. */
export function decodeHint(frame: Uint8Array): Result<Hint> {
  return decode(frame, hint);
}

function decode<T>(frame: Uint8Array, schema: z.ZodType<T>): Result<T> {
  if (frame[0] !== GOSSIP_V2) {
    return failed(new SkeinError('unsupported', `unsupported gossip format ${frame[0]}`));
  }
  try {
    const parsed = schema.safeParse(withNames(unpack(frame.subarray(1)), OWN_NAMES));
    if (parsed.success) return ok(parsed.data);
    return failed(new SkeinError('corrupt', `malformed gossip: ${z.prettifyError(parsed.error)}`));
  } catch (error) {
    return failed(new SkeinError('corrupt', 'gossip cannot be decoded', {}, error));
  }
}
