// The owner of a project installs, signs in and operates a site with the real commands, and its runs can be repeated.

import assert from 'node:assert/strict';
import { expectPass } from '../expect-pass.ts';
import { runSequence } from '../run-sequence.ts';
import { formatSequence, parseSequence } from '../sequence.ts';
import { generateProjectSequence } from './generator.ts';
import { KEPT_PROJECT_SEQUENCES } from './kept-sequences.ts';

/** The laptop's command lines with their exit codes. Fails if a check fails. */
async function commandsOf(sequence: string): Promise<string> {
  const transcript: string[] = [];
  const print = (line: string): void => void transcript.push(line);
  const { violation } = await runSequence(parseSequence(sequence), { print });
  assert.equal(violation, undefined, transcript.join('\n'));
  return transcript.flatMap((line) => /laptop\$ skein (.*)/.exec(line)?.[1] ?? []).join('\n');
}

describe('the simulated owner of a project', () => {
  it('adds zones, which its login administers, and moves its database there', async () => {
    const commands = await commandsOf(
      '1 project: add office 1; add paris 1; wait 45; protect zone; move paris; look',
    );
    assert.match(commands, /^move shop --to paris => 0$/m);
    assert.match(commands, /^get nodes --zone office => 0$/m);
  });

  // With seed 1, the request reaches the leader just after that peer was removed.
  for (const seed of [8119, 1])
    it(`repeats an upgrade while the peer that has its release leaves, and succeeds (seed ${seed})`, async () => {
      const commands = await commandsOf(
        `${seed} project agent: add aws 2 kill=2; again; wait 20; remove db kill=4; upgrade kill=3; again`,
      );
      assert.match(commands, /^upgrade apply \S+ => 137\nupgrade apply \S+ => 0$/m);
    });

  for (const [rule, sequence] of Object.entries(KEPT_PROJECT_SEQUENCES))
    it(`finds that ${rule}`, () => expectPass(parseSequence(sequence)));

  it('repeats a run exactly, although keys differ between runs', async () => {
    const sequence = parseSequence('2 project: add aws 1; deploy kill=4; again; deploy web');
    assert.deepEqual(await expectPass(sequence), await expectPass(sequence));
  });

  it('has sequences that are the same after they were printed and parsed', () => {
    for (let seed = 1; seed <= 200; seed++) {
      const generated = generateProjectSequence(seed);
      assert.deepEqual(parseSequence(formatSequence(generated)), generated);
    }
  });
});
