// Runs a sequence in a test.

import assert from 'node:assert/strict';
import { runSequence, type SequenceResult } from './run-sequence.ts';
import { formatSequence, type Sequence } from './sequence.ts';

/** Fails with the violation, and with the command that replays the sequence. */
export async function expectPass(sequence: Sequence): Promise<SequenceResult> {
  const result = await runSequence(sequence);
  const { violation } = result;
  const replay = `npm run simulate -- --owner --verbose --replay '${formatSequence(sequence)}'`;
  assert.ok(violation === undefined, `${violation?.check}: ${violation?.message}\n${replay}`);
  return result;
}
