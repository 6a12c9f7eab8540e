// Collects the facts that another peer lacks into messages of bounded size. Pure.

import type { Origin } from './facts-origin.ts';
import { sizeOf, type FactsDelta, type FactsVersion } from './signed-facts.ts';
import type { PeerId } from '../transport.ts';

/** The most bytes of facts in one message; the rest is requested afterwards. */
const DELTA_LIMIT_BYTES = 64 * 1024;

/** The encoded size of a peer's id, versions and signature. */
const HEADER_BYTES = 160;

export interface DeltaBatch {
  readonly deltas: readonly FactsDelta[];
  /** The peers for which there is more to send. */
  readonly rest: readonly FactsVersion[];
}

/** All entries newer than the version that the other side has; undefined if the other side is up to date. */
export function missing(
  peer: PeerId,
  origin: Origin,
  held: FactsVersion | undefined,
): FactsDelta | undefined {
  const { incarnation, version, signature } = origin;
  if (held !== undefined && held.incarnation > incarnation) return undefined;
  const from = held?.incarnation === incarnation ? held.version : 0;
  // A peer without facts has signed nothing.
  if (from >= version) return undefined;
  const entries = [...origin.entries.values()].filter((entry) => entry.version > from);
  return { peer, incarnation, from, version, entries, signature: signature() };
}

/**
 * Small deltas come first, so that a peer with many facts delays nobody. A peer's delta is never split, since its
 * signature covers all of it.
 */
export function deltasFor(
  lacking: readonly (FactsDelta | undefined)[],
  limitBytes = DELTA_LIMIT_BYTES,
): DeltaBatch {
  const sized = lacking
    .filter((delta) => delta !== undefined)
    .map((delta) => ({ delta, bytes: deltaBytes(delta) }))
    .sort((a, b) => a.bytes - b.bytes);
  let left = limitBytes;
  const count = sized.findIndex(({ bytes }, i) => {
    left -= bytes;
    return left < 0 && i > 0;
  });
  const fits = count < 0 ? sized.length : count;
  return {
    deltas: sized.slice(0, fits).map(({ delta }) => delta),
    rest: sized
      .slice(fits)
      .map(({ delta: { peer, incarnation, version } }) => ({ peer, incarnation, version })),
  };
}

export const deltaBytes = ({ entries }: FactsDelta): number =>
  entries.reduce((sum, entry) => sum + sizeOf(entry), HEADER_BYTES);
