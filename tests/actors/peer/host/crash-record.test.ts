// The files from which a peer detects a crash loop. Damaged or unwritable files stop nothing.

import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { openCrashRecord } from '../../../../actors/peer/host/crash-record.ts';
import { createSimulation } from '../../../runtime/simulator/simulation.ts';

describe('the crash record', () => {
  const { clock } = createSimulation(1).peer('a');
  let directory: string;
  let path: string;
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'skein-crash-'));
    path = join(directory, 'run.json');
  });
  afterEach(() => rmSync(directory, { recursive: true }));

  function failOnce(): void {
    const record = openCrashRecord(path, clock);
    assert.equal(record.safeMode, undefined);
    record.ready();
    record.failed('a bug');
    record.close();
  }

  it('leads to safe mode after three failures, to a normal start after that, and leaves nothing after a clean stop', () => {
    [1, 2, 3].forEach(failOnce);
    const safe = openCrashRecord(path, clock);
    safe.close();
    assert.equal(safe.safeMode?.cause, 'with: a bug');
    const normal = openCrashRecord(path, clock);
    normal.close();
    assert.deepEqual([normal.safeMode, readdirSync(directory)], [undefined, []]);
  });

  it('traces nested work only after an unclean end', () => {
    const first = openCrashRecord(path, clock);
    first.close();
    assert.equal(first.processing, undefined);
    failOnce();
    const { processing, close } = openCrashRecord(path, clock);
    const traced = (): string => readFileSync(`${path}.trace`, 'utf8').split('\n')[0]!;
    const seen = [processing!('actor', () => processing!('a/b', traced)), traced()];
    close();
    assert.deepEqual(seen, ['actor: a/b', '']);
  });

  it('counts as absent if it is damaged or cannot be written', () => {
    for (const text of ['', '{"pha', 'null', '\0\0\0']) {
      writeFileSync(path, text);
      failOnce();
    }
    path = join(directory, 'missing', 'run.json');
    [1, 2, 3, 4].forEach(failOnce);
  });
});
