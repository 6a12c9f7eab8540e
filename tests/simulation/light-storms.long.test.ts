// Zones with light peers keep the invariants of every run, and the checker of slices finds planted bugs.

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { askedSeed } from '../seeds.ts';
import { formatLines, formatReport } from './report.ts';
import { runScenario } from './scenario.ts';
import { withSourceEdit, type SourceEdit } from './source-edit.ts';

const STORMS = 10;

const PLANTED_BUGS: Readonly<Record<string, SourceEdit>> = {
  'a skipped revision': [
    'partial-replica-changes.js',
    'events.forEach(({ kv }) => keyChanged(kv.key, kv.value))',
    '_revision % 7 && events.forEach(({ kv }) => keyChanged(kv.key, kv.value))',
  ],
  'a resumed stream that forgets deletions': [
    'partial-replica-feed.js',
    'events.forEach(({ kv }) => changed.add(kv.key))',
    'undefined',
  ],
  'a stale full peer': [
    'partial-replica-server.js',
    'revision: view.revision(),',
    'revision: view.revision() - 1,',
  ],
  'a partial slice': [
    'partial-replica-content.js',
    'keysUnder(source, SCANNED_PREFIXES)',
    'keysUnder(source, SCANNED_PREFIXES.slice(0, 4))',
  ],
};

describe('a zone with light peers', () => {
  const base = askedSeed ?? 1;
  for (let seed = base; seed < base + STORMS; seed++) {
    it(`keeps its invariants in the storm of seed ${seed}`, async () => {
      const report = await runScenario({ seed, fullPeers: 3 });
      assert.deepEqual(
        report.wrongs,
        [],
        `${formatLines(report.lines.slice(-60))}\n${formatReport(report)}`,
      );
    });
  }

  for (const [bug, edit] of Object.entries(PLANTED_BUGS)) {
    it(`is found out with ${bug}`, () => {
      const run = fileURLToPath(new URL('run.js', import.meta.url));
      const args = [run, '--seed=1', '--peers=6', '--full-peers=3', '--faults=crash'];
      const { stdout, stderr } = spawnSync(process.execPath, args, {
        env: withSourceEdit(edit),
        encoding: 'utf8',
      });
      assert.match(stdout + stderr, /WRONG:[^]*the slice of p\d+ /);
    });
  }
});
