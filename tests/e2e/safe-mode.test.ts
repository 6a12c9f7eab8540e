// A real peer that one object crashes at every start comes up in safe mode, keeps its pods, and names the object.

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isReady, temporaryDirectory, untilPods } from './cluster.ts';
import { createSmallZone, insist } from './small-zone.ts';
import { eventually } from '../until.ts';

/** A planted bug: the Deployment controller exhausts the heap when it hashes a template with this word. */
const BUG = `
const stringify = JSON.stringify;
JSON.stringify = (...args) => {
  const text = stringify(...args);
  if (text?.includes('exhausts-the-heap')) {
    Error.stackTraceLimit = 50;
    const hoard = [];
    if (/decideOrReport/.test(new Error().stack)) for (;;) hoard.push(new Array(1e6).fill(0));
  }
  return text;
};`;

const workload = (kind: string, name: string, argument: string): string => `
apiVersion: apps/v1
kind: ${kind}
metadata: { name: ${name} }
spec:
  selector: { matchLabels: { app: ${name} } }
  template:
    metadata: { labels: { app: ${name} } }
    spec:
      terminationGracePeriodSeconds: 1
      containers: [{ name: main, image: none, command: [sh, -c, 'echo ${argument}; exec sleep 600'] }]
`;

describe('a peer that keeps crashing at start', () => {
  const zone = createSmallZone();
  const directory = temporaryDirectory();
  const options = process.env['NODE_OPTIONS'] ?? '';
  after(async () => {
    await zone.end();
    directory.remove();
  });

  async function start(): Promise<void> {
    const bug = join(directory.path, 'bug.cjs');
    writeFileSync(bug, BUG);
    process.env['NODE_OPTIONS'] = `${options} --max-old-space-size=256 --require=${bug}`;
    await zone.start('ada').finally(() => (process.env['NODE_OPTIONS'] = options));
  }
  const skein = async (line: string, input?: string): Promise<string> =>
    (await zone.skein('ada', line.split(' '), input)).out;

  it('serves the API, renews the lease of its single writer, and works again without the object', async () => {
    await start();
    // Long enough for the first two crashes on a busy machine, and shorter than safe mode.
    await insist(() => zone.skein('ada', ['eviction', '--writer-lease', '45s']));
    await skein('apply -f -', workload('StatefulSet', 'db', 'kept'));
    await untilPods(zone.at('ada'), (pods) => pods.length === 1 && isReady(pods[0]!));
    await zone.kill('ada');
    await start();
    await skein('apply -f -', workload('Deployment', 'poison', 'exhausts-the-heap'));
    let crashes = 0;
    while (!zone.logOf('ada').includes('starting in safe mode')) {
      await zone.exited('ada');
      assert.ok(++crashes <= 3, zone.logOf('ada'));
      await start().catch(() => undefined);
    }

    const named = /crashed 3 times.*duty-deployment.*: default\/poison.*heap/;
    assert.match(zone.logOf('ada'), named);
    assert.match(await skein('doctor'), /ada is in safe mode/);
    await eventually(
      () => skein('describe node ada'),
      (text) => text.includes('skein.dev/safe-mode:NoSchedule') && named.test(text),
    );
    await eventually(
      () => skein('logs db-0'),
      (text) => text.includes('kept'),
    );

    await insist(() => zone.skein('ada', ['delete', 'deployment', 'poison']));
    // A normal start is tried after a minute, in the same process.
    await eventually(
      () => skein('describe node ada'),
      (text) => text.includes('ada') && !text.includes('skein.dev/safe-mode'),
    );
    await skein('apply -f -', workload('Deployment', 'web', 'new'));
    await untilPods(zone.at('ada'), (pods) => pods.length === 2 && pods.every(isReady));
    assert.equal(await skein('get pod db-0 -o jsonpath={..restartCount}'), '0');
    assert.doesNotMatch(await skein('doctor'), /safe mode/);
  });
});
