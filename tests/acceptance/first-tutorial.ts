// Follows docs/tutorials/first-cluster.md on bare machines, and probes the cluster that results.

import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { currentArchive } from '../e2e/released-build.ts';
import { eventually } from '../until.ts';
import { shell } from './shell.ts';
import type { Site } from './site.ts';
import { followTutorial, readTutorial } from './tutorial-run.ts';

export const MACHINES = ['m1', 'm2', 'm3'] as const;

/** Puts this checkout's `skein` into the laptop's PATH. */
export async function equipWithSkein(site: Site): Promise<void> {
  await shell('mkdir -p bin; tar -xzf "$ARCHIVE" --strip-components=1 -C bin', {
    cwd: site.laptopHome,
    env: { ARCHIVE: await currentArchive() },
  });
}

export async function followFirstTutorial(site: Site): Promise<void> {
  await equipWithSkein(site);
  const [, project] = /^```yaml\n([^]*?)^```/m.exec(readTutorial('first-cluster'))!;
  await followTutorial('first-cluster', site, {
    'save the file': () => writeFile(join(site.laptopHome, 'compose.yaml'), project!),
  });
  const m2 = site.machine('m2');
  assert.match((await m2.tryRun('skein doctor --probe')).output, /^probe of 3 nodes: passed$/m);
  // The doctor rightly reports a slow disk while other tests keep it busy.
  await eventually(
    () => m2.tryRun('skein doctor'),
    ({ code }) => code === 0,
  );
}
