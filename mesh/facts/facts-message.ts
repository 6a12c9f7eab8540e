// The messages by which peers exchange facts, and their compact encoding, checked on arrival.

import { z } from 'zod';
import { BUCKET_COUNT } from '../bucket-hash.ts';
import { KEY_LIMIT, KEYS_LIMIT, ORIGIN_LIMIT_BYTES } from './signed-facts.ts';
import type { FactsDelta, FactsVersion } from './signed-facts.ts';

/** The most peers that one message names; more would not fit 64 KiB anyway. */
const PEERS_LIMIT = 1024;

/** The longest peer id. */
const PEER_LIMIT = 128;

export type FactsMessage =
  /**
   * Opens an exchange. Equal hashes end the exchange at once; listed versions that are newer than the receiver's are
   * pulled.
   */
  | {
      readonly type: 'facts-hash';
      readonly hash: number;
      readonly updates: readonly FactsVersion[];
    }
  /** Sent when the root hashes differ although no listed change explains the difference. */
  | { readonly type: 'facts-buckets'; readonly hashes: readonly number[] }
  /** All versions in the buckets that differ. */
  | {
      readonly type: 'facts-digest';
      readonly buckets: readonly number[];
      readonly digest: readonly FactsVersion[];
    }
  /** Asks for everything newer than these versions. */
  | { readonly type: 'facts-pull'; readonly have: readonly FactsVersion[] }
  | {
      readonly type: 'facts-delta';
      readonly deltas: readonly FactsDelta[];
      /** True when the change is recent and worth spreading; false when only this receiver had missed the change. */
      readonly isChanged: boolean;
    };

/** Broadcast after an urgent change of facts. Contains the change unless the change is large. */
export interface FactsHint {
  readonly type: 'facts';
  readonly newest: FactsVersion;
  readonly delta?: FactsDelta | undefined;
}

const count = z.number().int().nonnegative();
const peer = z.string().max(PEER_LIMIT);

const version = z
  .tuple([peer, count, count])
  .transform(([peer, incarnation, version]) => ({ peer, incarnation, version }));
const versions = z.array(version).max(PEERS_LIMIT);

const entry = z
  .tuple([z.string().max(KEY_LIMIT), count, z.string().max(ORIGIN_LIMIT_BYTES).nullable()])
  .transform(([key, version, text]) => ({ key, version, text: text ?? undefined }));
const entries = z
  .array(entry)
  .max(KEYS_LIMIT)
  .refine(
    (all) => all.every((e, i) => i === 0 || all[i - 1]!.version < e.version),
    'versions grow',
  );

const delta = z
  .tuple([peer, count, count, count, entries, z.instanceof(Uint8Array)])
  .transform(([peer, incarnation, from, version, entries, signature]) => {
    // The signature is copied, so that it does not keep the whole frame in memory.
    return { peer, incarnation, from, version, entries, signature: Uint8Array.from(signature) };
  });

/** The schemas of encoded `FactsMessage`s. */
export const factsMessages = [
  z.object({ type: z.literal('facts-hash'), hash: count, updates: versions }),
  z.object({ type: z.literal('facts-buckets'), hashes: z.array(count).max(BUCKET_COUNT) }),
  z.object({
    type: z.literal('facts-digest'),
    buckets: z.array(count).max(BUCKET_COUNT),
    digest: versions,
  }),
  z.object({ type: z.literal('facts-pull'), have: versions }),
  z.object({
    type: z.literal('facts-delta'),
    deltas: z.array(delta).max(PEERS_LIMIT),
    isChanged: z.boolean(),
  }),
] as const;

/** The schema of an encoded `FactsHint`. */
export const factsHint = z.object({
  type: z.literal('facts'),
  newest: version,
  delta: delta.optional(),
});

const packedVersion = ({ peer, incarnation, version }: FactsVersion): unknown => [
  peer,
  incarnation,
  version,
];

const packedDelta = (delta: FactsDelta): unknown => [
  delta.peer,
  delta.incarnation,
  delta.from,
  delta.version,
  delta.entries.map(({ key, version, text }) => [key, version, text ?? null]),
  delta.signature,
];

/** Encodes a message in the form that the schemas read. */
export function packedFacts(message: FactsMessage | FactsHint): unknown {
  switch (message.type) {
    case 'facts-hash':
      return { ...message, updates: message.updates.map(packedVersion) };
    case 'facts-digest':
      return { ...message, digest: message.digest.map(packedVersion) };
    case 'facts-pull':
      return { ...message, have: message.have.map(packedVersion) };
    case 'facts-delta':
      return { ...message, deltas: message.deltas.map(packedDelta) };
    case 'facts': {
      const newest = packedVersion(message.newest);
      return { ...message, newest, ...(message.delta && { delta: packedDelta(message.delta) }) };
    }
    case 'facts-buckets':
      return message;
  }
}
