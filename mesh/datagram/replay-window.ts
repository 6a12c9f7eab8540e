// Protects against replayed datagrams: accepts each counter once, within a window behind the highest (RFC 6479). Pure.
//
// It is a ring of words with one bit for each counter, and has one word more than the window needs. So advancing clears
// whole words, and never the one that is being filled.

const WORD_BITS = 32;

/** Must be a power of two; uses 256 bytes per session. */
const WORDS = 64;

/** A counter this far behind the highest counter is refused, whether it was seen or not. */
export const REPLAY_WINDOW = (WORDS - 1) * WORD_BITS;

export interface ReplayWindow {
  /** Whether this counter may still be accepted. The datagram's authenticity is checked separately. */
  readonly isFresh: (counter: number) => boolean;
  /** Marks a fresh counter, once its datagram has proved genuine. */
  readonly mark: (counter: number) => void;
  /** The highest marked counter; 0 when there is none. */
  readonly highest: () => number;
}

/** Takes counters from 1 to 2^32 - 1. */
export function createReplayWindow(): ReplayWindow {
  const words = new Uint32Array(WORDS);
  let highest = 0;

  const slotOf = (counter: number): number => (counter >>> 5) & (WORDS - 1);
  const bitOf = (counter: number): number => 1 << (counter & (WORD_BITS - 1));

  return {
    isFresh: (counter) => {
      if (counter > highest) return true;
      if (counter === 0 || highest - counter >= REPLAY_WINDOW) return false;
      return (words[slotOf(counter)]! & bitOf(counter)) === 0;
    },
    mark: (counter) => {
      if (counter > highest) {
        const passed = Math.min(WORDS, (counter >>> 5) - (highest >>> 5));
        for (let i = 0; i < passed; i++) words[((counter >>> 5) - i) & (WORDS - 1)] = 0;
        highest = counter;
      }
      words[slotOf(counter)]! |= bitOf(counter);
    },
    highest: () => highest,
  };
}
