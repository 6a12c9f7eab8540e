// The simulated owner loses no data in the kept sequences and with a few seeds, and its runs can be repeated.

import assert from 'node:assert/strict';
import { askedSeed } from '../../seeds.ts';
import { expectPass } from './expect-pass.ts';
import { generateSequence } from './generator.ts';
import { KEPT_SEQUENCES, isCostly } from './kept-sequences.ts';
import { runSequence } from './run-sequence.ts';
import { parseSequence } from './sequence.ts';

const SEED_COUNT = 2;

describe('the simulated owner', () => {
  for (const { sequence, found } of KEPT_SEQUENCES.filter((one) => !isCostly(one)))
    it(`does not find that ${found}`, () => expectPass(parseSequence(sequence)));

  const first = askedSeed ?? 1;
  for (let seed = first; seed < first + SEED_COUNT; seed++)
    it(`keeps its data with seed ${seed}`, () => expectPass(generateSequence(seed)));

  it('is told that a spread has succeeded by the zone that it leaves out', async () => {
    const transcript: string[] = [];
    const print = (line: string): void => void transcript.push(line);
    await runSequence(parseSequence('1 files: spread aws,office @paris'), { print });
    assert.match(transcript.join('\n'), /paris\$ skein spread shop --over aws,office => 0/);
  });

  it('cannot delete in a former home zone that has not heard from its successor', async () => {
    const transcript: string[] = [];
    const print = (line: string): void => void transcript.push(line);
    const steps =
      'isolate aws 60; wait end-1; off office 30; wait 15; skein delete deployment/files @aws';
    await runSequence(parseSequence(`1 files: ${steps}`), { print });
    assert.match(
      transcript.join('\n'),
      /delete deployment\/files => 1\s+skein: zone office, the home zone .* nothing was changed/,
    );
  });

  it('cannot remove a primary zone that responds', async () => {
    const transcript: string[] = [];
    const print = (line: string): void => void transcript.push(line);
    const sequence = parseSequence('1 files: skein zones remove aws @office');
    const { violation } = await runSequence(sequence, { print });
    assert.match(
      transcript.join('\n'),
      /remove aws => 1\s+skein: Zone aws is the primary zone of shop/,
    );
    assert.equal(violation, undefined);
  });

  it('repeats a run exactly, with commands that watch and that load modules', async () => {
    const sequence = parseSequence('1 files goal: move office &; restart files; goal nothing');
    const [one, other] = [await expectPass(sequence), await expectPass(sequence)];
    assert.deepEqual(other, one);
  });
});
