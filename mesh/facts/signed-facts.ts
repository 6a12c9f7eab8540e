// The part of a peer's facts that is sent, and the bytes that its signature covers: all facts at one version. Pure.

import type { PeerId } from '../transport.ts';

/** The most keys that a peer may write between two starts, including removed ones. */
export const KEYS_LIMIT = 64;

/** The most bytes in all facts of one peer, so that the facts always fit into one message. */
export const ORIGIN_LIMIT_BYTES = 32 * 1024;

/** The longest key of a fact. */
export const KEY_LIMIT = 64;

/** A version of one peer's facts. A peer that has this version has all earlier entries too. */
export interface FactsVersion {
  readonly peer: PeerId;
  readonly incarnation: number;
  readonly version: number;
}

export interface FactEntry {
  readonly key: string;
  readonly version: number;
  /** JSON, exactly as the peer wrote it; absent when the key was removed. */
  readonly text?: string | undefined;
}

/** All entries of one peer with versions in (from, version], oldest first. */
export interface FactsDelta extends FactsVersion {
  readonly from: number;
  readonly entries: readonly FactEntry[];
  /**
   * The peer's signature over all its facts at `version`. After applying the delta, a receiver must have exactly those
   * facts.
   */
  readonly signature: Uint8Array;
}

/** Domain separation: distinguishes signatures of facts from all other signatures by the same key. */
const DOMAIN = 'skein facts 1';

const encoder = new TextEncoder();

/** `entries` are all of the peer's entries, including removed keys, sorted by version. */
export function signedBytes(
  { peer, incarnation, version }: FactsVersion,
  entries: Iterable<FactEntry>,
): Uint8Array {
  const all = Array.from(entries, (entry) => [entry.key, entry.version, entry.text ?? null]);
  return encoder.encode(JSON.stringify([DOMAIN, peer, incarnation, version, all]));
}

/** The bytes by which an entry counts towards the limits. */
export function sizeOf(entry: FactEntry | undefined): number {
  if (entry === undefined) return 0;
  return entry.key.length + 16 + (entry.text === undefined ? 0 : Buffer.byteLength(entry.text));
}
