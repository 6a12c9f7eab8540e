// A running digest of a simulation's events: two runs that differ anywhere have different digests.

import { mix } from '../../../runtime/seeded-random.ts';

export interface TraceDigest {
  readonly text: (text: string) => void;
  /** Adds an integer. */
  readonly number: (value: number) => void;
  /** The digest of everything so far, as 16 hexadecimal digits. */
  readonly value: () => string;
}

export function createTraceDigest(): TraceDigest {
  // Two lanes of 32 bits with different multipliers (those of FNV-1a and xxHash).
  let high = 0x811c9dc5 | 0;
  let low = 0x9e3779b1 | 0;

  const fold = (word: number): void => {
    high = Math.imul(high ^ word, 0x01000193);
    high ^= high >>> 15;
    low = Math.imul(low ^ word, 0x85ebca77);
    low ^= low >>> 13;
  };

  return {
    text: (text) => {
      // The length comes first, so that ("ab", "c") and ("a", "bc") differ.
      fold(text.length);
      for (let i = 0; i < text.length; i++) fold(text.charCodeAt(i));
    },
    number: (value) => {
      fold(value | 0);
      if (value !== (value | 0)) fold(Math.floor(value / 2 ** 32));
    },
    value: () => hex(mix(high)) + hex(mix(low ^ high)),
  };
}

function hex(word: number): string {
  return (word >>> 0).toString(16).padStart(8, '0');
}
