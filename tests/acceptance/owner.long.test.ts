// The owner of a project keeps its orders on installed machines, in the sequences that it runs in the simulator.

import assert from 'node:assert/strict';
import { askedSeed } from '../seeds.ts';
import { generateProjectSequence } from '../simulation/owner/project/generator.ts';
import { formatSequence, parseSequence } from '../simulation/owner/sequence.ts';
import { needsLinux, needsRoot } from '../skip-because.ts';
import { runInstalledSequence } from './owner/installed-sequence.ts';

const SEED_COUNT = 3;
const SEQUENCE_TIMEOUT_MS = 40 * 60_000;

const TOUR =
  '1 project: add aws 2 kill=6; again; wait 20; deploy interrupt=4; again; reboot db; upgrade; backup; restore; erase; off db 10; wait 15; remove db';

describe('the owner of a project on installed machines', function () {
  this.timeout(SEQUENCE_TIMEOUT_MS);
  before(function () {
    needsLinux(this);
    needsRoot(this);
  });

  const generated = Array.from({ length: SEED_COUNT }, (_, index) =>
    generateProjectSequence((askedSeed ?? 1) + index),
  );
  for (const sequence of [parseSequence(TOUR), ...generated])
    it(`passes '${formatSequence(sequence)}'`, async () => {
      const transcript: string[] = [];
      const print = (line: string): void => void transcript.push(line);
      const { violation } = await runInstalledSequence(sequence, { print });
      assert.equal(violation, undefined, transcript.join('\n'));
    });
});
