// Plain mocha, with the project's .mocharc.json, on tests whose peer logs an uncaught error.

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { run, temporaryDirectory } from './e2e/cluster.ts';

const urlOf = (module: string): string => new URL(module, import.meta.url).href;

/** Logs its argument as an uncaught error. `real` uses the handler of `skein up`, which takes seconds to load. */
const PEER = `
  const why = process.argv[2];
  if (why === 'real') {
    const { superviseProcess } = await import('${urlOf('../cli/machines/host/peer-host.js')}');
    const { createStreamLogger, createSystemClock } = await import('${urlOf('../runtime/index.js')}');
    const log = createStreamLogger({ stream: process.stderr, clock: createSystemClock() });
    await superviseProcess({ dataDirectory: import.meta.dirname, log });
    setImmediate(() => { throw new Error(why); });
  } else {
    console.error(JSON.stringify({ message: 'uncaught error', why }));
  }`;

const TESTS = `
  import assert from 'node:assert/strict';
  import { rmSync } from 'node:fs';
  import { startPeerProcess } from '${urlOf('./e2e/peer-process.js')}';
  import { takeUncaughtErrors } from '${urlOf('./uncaught-errors.js')}';
  const [program, logFile] = ['peer.mjs', 'log'].map((name) => import.meta.dirname + '/' + name);
  const runPeer = (error) => startPeerProcess({ name: 'a', program, args: [error], logFile }).exited;
  it('restarts', () => runPeer('before-restart').then(() => runPeer('real')));
  it('expects', () => runPeer('expected').then(() => assert.equal(takeUncaughtErrors().length, 1)));
  describe('cleans up', () => {
    it('passes', () => {});
    after(() => runPeer('in-deleted-log').then(() => rmSync(logFile)));
  });`;

interface MochaReport {
  readonly failures: readonly { title: string; err: { message: string } }[];
}

describe('an uncaught error in the log of a peer', () => {
  let directory: ReturnType<typeof temporaryDirectory>;
  before(() => (directory = temporaryDirectory()));
  after(() => directory.remove());

  it('fails its test or the run, unless the test takes it', async () => {
    const file = join(directory.path, 'tests.mjs');
    writeFileSync(join(directory.path, 'peer.mjs'), PEER);
    writeFileSync(file, TESTS);
    const mocha = ['node_modules/mocha/bin/mocha.js', '--reporter=json', file];
    const { out } = await run(process.execPath, mocha);
    const failures = (JSON.parse(out) as MochaReport).failures.map(({ title, err }) => [
      title.includes('after all') ? 'the run' : title,
      ...[...err.message.matchAll(/"why":"(.*?)"/g)].map(([, why]) => why),
    ]);
    assert.deepEqual(failures, [
      ['restarts', 'before-restart', 'real'],
      ['the run', 'in-deleted-log'],
    ]);
  });
});
