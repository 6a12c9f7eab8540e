// Detects two processes with one identity, from signed statements that a third peer passes on.

import { deepEqual, equal } from 'node:assert/strict';
import * as fc from 'fast-check';
import { createCloneDetector } from '../../../mesh/identity/clone-detection.ts';
import type { IncarnationClaim, CloneDetector } from '../../../mesh/identity/clone-detection.ts';
import { createPeerSigner, generateIdentity } from '../../../mesh/index.ts';

const identity = generateIdentity();

interface Process {
  readonly life: CloneDetector;
  readonly met: number[];
}

function processOf(startedMs: number, of = identity): Process {
  const met: number[] = [];
  const twin = (otherMs: number): void => void met.push(otherMs);
  const signer = createPeerSigner(of);
  return { life: createCloneDetector({ self: of.peer, signer, startedMs, twin }), met };
}

describe('a process that learns of another with its identity', () => {
  it('detects the clone as soon as the clone knows of it, in any order of claims', async () => {
    // Each entry: who is heard by the other, and how many words ago that was said.
    const course = fc.array(fc.tuple(fc.boolean(), fc.nat(5)), { maxLength: 30 });
    await fc.assert(
      fc.property(course, (received) => {
        const both = [processOf(1.5), processOf(2.25)] as const;
        const said: readonly IncarnationClaim[][] = both.map(({ life }) => [life.word()]);
        const hear = (by: 0 | 1, ago: number): void => {
          const words = said[1 - by]!;
          both[by].life.checkClaim(words.at(-1 - Math.min(ago, words.length - 1))!);
          said[by]!.push(both[by].life.word());
        };
        for (const [isFirst, ago] of received) hear(isFirst ? 0 : 1, ago);
        for (const by of [0, 1, 0, 1] as const) hear(by, 0);
        deepEqual([new Set(both[0].met), new Set(both[1].met)], [new Set([2.25]), new Set([1.5])]);
      }),
      { numRuns: 30 },
    );
  });

  it('is not fooled by earlier incarnations, by claims that others signed, nor by its own', () => {
    const [first, second, now] = [processOf(1), processOf(2), processOf(3)];
    second.life.checkClaim(first.life.word());
    first.life.checkClaim(second.life.word());
    const stranger = processOf(9, generateIdentity());
    const forged = { ...stranger.life.word(), receivedMs: 3 };
    const changed = { ...second.life.word(), receivedMs: 3 };
    const words = [first, second, now, stranger].map(({ life }) => life.word());
    for (const word of [...words, ...words, forged, changed]) now.life.checkClaim(word);
    equal(now.met.length, 0);
  });
});
