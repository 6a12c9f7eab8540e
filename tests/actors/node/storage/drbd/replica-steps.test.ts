// Volume replicas while machines die, links are cut and the Raft log is unreachable, in any order.

import assert from 'node:assert/strict';
import { createSeededRandom, pick } from '../../../../../runtime/index.ts';
import { askedSeed } from '../../../../seeds.ts';
import { createCopyWorld, MACHINES } from './replica-world.ts';

const TURNS = 2_000;
/** More than enough for any order of the steps that are left. */
const HEALING_TURNS = 5_000;
const SEEDS = Number(process.env['SKEIN_SEEDS'] ?? 60);

/** Throws where something is lost, or never comes to rest. */
function live(seed: number, isAsked = true): void {
  const random = createSeededRandom(seed);
  const fail = (why: string): never => assert.fail(`seed ${seed}: ${why}\n${world.story()}`);
  const world = createCopyWorld(random, fail, isAsked);
  for (let turn = 0; turn < TURNS; turn++) world.turn();
  const user = pick(random, MACHINES)!;
  world.heal(user);
  let left = HEALING_TURNS;
  while (!world.isSettled(user) && left-- > 0) world.rest();
  if (left < 0) fail('it never came to rest');
  world.judge();
}

describe('volume replicas under random failures', () => {
  const first = askedSeed ?? 1;
  const seeds = Array.from({ length: SEEDS }, (_, index) => first + index);

  it('lose nothing that was acknowledged, and resume wherever the pod is once all has recovered', () => {
    for (const seed of seeds) live(seed);
  });

  it('lose data if the Raft log is not asked whether writes may continue', () => {
    const lossy = Array.from({ length: 30 }, (_, index) => index + 1);
    assert.throws(
      () => lossy.forEach((seed) => live(seed, false)),
      /lacks \d+ acknowledged writes/,
    );
  });
});
