// A peer protects itself as far as its user may, and its children inherit none of that.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { skipBecause } from '../../../../skip-because.ts';

const MODULE = new URL(
  '../../../../../actors/objects/containers/processes/peer-protection.js',
  import.meta.url,
);

const PROGRAM = `
  import { spawn } from 'node:child_process';
  import { once } from 'node:events';
  import { readFileSync } from 'node:fs';
  import { getPriority } from 'node:os';
  import { protectPeer, spawnUnprotected } from '${MODULE.href}';
  const of = (pid) => ({
    nice: getPriority(pid),
    score: Number(readFileSync('/proc/' + pid + '/oom_score_adj', 'latin1')),
  });
  const before = of(process.pid);
  protectPeer();
  const peer = of(process.pid);
  const cat = spawnUnprotected(() => spawn('cat'));
  const child = of(cat.pid);
  cat.stdin.end();
  await once(spawnUnprotected(() => spawn('/no/such/program'), 500), 'error');
  console.log(JSON.stringify({ before, peer, child, after: of(process.pid) }));
`;

type Protection = Readonly<Record<'nice' | 'score', number>>;

describe("the peer's protection", () => {
  it('is not inherited, and outlasts the start of children, also one that fails', async function () {
    skipBecause(this, 'Linux', process.platform === 'linux' ? undefined : 'it is another system');
    const words = ['--input-type=module', '--eval', PROGRAM];
    const { stdout } = await promisify(execFile)(process.execPath, words);
    const { before, peer, child, after } = JSON.parse(stdout) as Record<
      'before' | 'peer' | 'child' | 'after',
      Protection
    >;
    assert.ok(peer.nice <= before.nice && peer.score <= before.score);
    assert.ok(child.nice >= before.nice && child.score >= before.score);
    assert.deepEqual(after, peer);
  });
});
