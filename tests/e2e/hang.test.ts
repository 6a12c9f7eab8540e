// A real peer whose main thread hangs logs the stack and exits, and finds its pods untouched at its next start.

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isReady, temporaryDirectory, untilPods } from './cluster.ts';
import { createSmallZone, insist } from './small-zone.ts';

const BUG = "process.on('SIGUSR2', function plantedLoop() { for (;;); });";

describe('a peer that hangs', () => {
  const zone = createSmallZone();
  const directory = temporaryDirectory();
  after(async () => {
    await zone.end();
    directory.remove();
  });

  it('logs where, exits, and leaves its pods running', async () => {
    const bug = join(directory.path, 'bug.cjs');
    writeFileSync(bug, BUG);
    const options = process.env['NODE_OPTIONS'] ?? '';
    process.env['NODE_OPTIONS'] = `${options} --require=${bug}`;
    await zone.start('ada').finally(() => (process.env['NODE_OPTIONS'] = options));
    await insist(() => zone.skein('ada', 'run app --image none --command -- sleep 600'.split(' ')));
    await untilPods(zone.at('ada'), (pods) => pods.length === 1 && isReady(pods[0]!));
    const containerId = async (): Promise<string> =>
      (
        await insist(() =>
          zone.skein('ada', ['get', 'pod', 'app', '-o', 'jsonpath={..containerID}']),
        )
      ).out;
    const before = await containerId();

    process.kill(zone.pidOf('ada'), 'SIGUSR2');
    await zone.exited('ada');
    assert.match(zone.logOf('ada'), /the main thread hangs.*at plantedLoop .*bug\.cjs:1:/);

    await zone.start('ada');
    await insist(() => zone.skein('ada', ['exec', 'app', '--', 'true']));
    assert.equal(await containerId(), before);
  });
});
