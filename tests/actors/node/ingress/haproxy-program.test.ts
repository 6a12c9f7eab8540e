// Parsing of HAProxy's output and of its pid file.

import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { checkBindAddresses } from '../../../../actors/node/ingress/haproxy/free-ports.ts';
import { check, isAlive } from '../../../../actors/node/ingress/haproxy/haproxy-program.ts';
import { somePorts } from '../../../some-ports.ts';

describe('the program HAProxy', () => {
  let directory: string;
  beforeEach(() => (directory = mkdtempSync(join(tmpdir(), 'haproxy-'))));
  afterEach(() => rmSync(directory, { recursive: true }));
  const write = (name: string, lines: readonly string[], mode?: number): string => {
    const path = join(directory, name);
    writeFileSync(path, `${lines.join('\n')}\n`, { mode });
    return path;
  };

  it('names the lines of its alerts, whatever it warns of or quotes', async () => {
    write('next.cfg', ['backend good', '  old words', 'backend bad', '  wrong words']);
    const program = write(
      'program',
      [
        '#!/bin/sh',
        'echo "[WARNING]  (7) : config : parsing [next.cfg:2] : these words are old" >&2',
        'echo "[ALERT]    (7) : config : parsing [next.cfg:4] : next.cfg:1 is wrong" >&2',
        'exit 1',
      ],
      0o755,
    );
    const checked = await check(program, directory, 'next.cfg');
    assert.deepEqual(checked?.lines, [4]);
  });

  it('gets no port of the peer, which may not listen there yet', async () => {
    const [port] = await somePorts(1);
    const next = `frontend web\n  bind 127.0.0.1:${port} name ${port}\n`;
    assert.ok((await checkBindAddresses(next, '')).ok);
    const refused = await checkBindAddresses(next, next, [port!]);
    assert.ok(!refused.ok);
    assert.equal(refused.error.details['refused'], `port ${port}`);
  });

  it('is not running if its pid file has no number', () => {
    write('pid', ['']);
    assert.equal(isAlive(directory, 'pid'), false);
  });

  it('counts as running while it rewrites its pid file', () => {
    assert.equal(isAlive(process.cwd(), 'no such file', process.pid), true);
  });
});
