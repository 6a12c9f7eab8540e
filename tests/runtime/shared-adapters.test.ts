// The adapters that other adapters build on: running a program, atomic file writes and the HTTP client.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { createServer, type RequestListener, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  captureProgram,
  createSystemClock,
  readHttpResponse,
  replaceFile,
  runProgram,
  sendHttpRequest,
  unwrap,
  withHttpTimeout,
  writeFileAtomic,
  type Result,
} from '../../runtime/index.ts';
import { HANG_MS } from '../timeouts.ts';

const codeOf = (result: Result<unknown>): string => (result.ok ? 'ok' : result.error.code);

describe('runProgram', () => {
  it('passes input and returns the output', async () => {
    assert.equal(unwrap(await runProgram('cat', [], { input: 'héllo' })), 'héllo');
  });

  it('reports the error output and the exit code of a failure', async () => {
    const script = 'echo out; echo no disk >&2; echo try again >&2; exit 3';
    const result = await runProgram('sh', ['-c', script]);
    assert.deepEqual(result.ok || [result.error.message, result.error.details], [
      'no disk; try again',
      { exitCode: 3 },
    ]);
    assert.equal(String(unwrap(await captureProgram('sh', ['-c', script])).stdout), 'out\n');
  });

  it('tells a missing program from endless output', async () => {
    assert.equal(codeOf(await runProgram('no-such-program', [])), 'not-found');
    assert.equal(codeOf(await runProgram('cat', ['/dev/zero'])), 'too-large');
  });

  it('kills a program at the timeout', async () => {
    const exit = new EventTarget();
    const exited = once(exit, 'exit');
    const onExit = (): void => void exit.dispatchEvent(new Event('exit'));
    assert.equal(codeOf(await runProgram('sleep', ['600'], { timeoutMs: 1, onExit })), 'timeout');
    await exited;
  });
});

describe('an atomic file write', () => {
  it('is private, and leaves the old content and no temporary file when it fails', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'skein-atomic-'));
    const path = join(directory, 'file');
    await writeFileAtomic(path, 'old', { flush: true });
    const failing = async (temporary: string): Promise<void> => {
      writeFileSync(temporary, 'ne');
      throw new Error('disk full');
    };
    await assert.rejects(replaceFile(path, failing), /disk full/);
    assert.deepEqual(readdirSync(directory), ['file']);
    assert.deepEqual([readFileSync(path, 'utf8'), statSync(path).mode & 0o777], ['old', 0o600]);
    rmSync(directory, { recursive: true });
  });
});

describe('the HTTP client', () => {
  let server: Server;
  afterEach(() => server.close().closeAllConnections());

  async function post(respond: RequestListener, timeoutMs = HANG_MS): Promise<Result<string>> {
    server = createServer(respond).listen(0, '127.0.0.1');
    await once(server, 'listening');
    const url = new URL(`http://127.0.0.1:${(server.address() as AddressInfo).port}/`);
    return withHttpTimeout(createSystemClock(), timeoutMs, async (signal) => {
      const response = await sendHttpRequest(url, { method: 'POST', body: '12345', signal });
      return String((await readHttpResponse(response, 5)).body);
    });
  }

  it('reads a body up to the limit', async () => {
    assert.equal(unwrap(await post((request, response) => request.pipe(response))), '12345');
  });

  it('refuses a longer body', async () => {
    assert.equal(codeOf(await post((_, response) => response.end('123456'))), 'too-large');
  });

  it('fails if the body is cut short', async () => {
    const result = await post((_, response) => response.write('12', () => response.destroy()));
    assert.equal(codeOf(result), 'unavailable');
  });

  it('times out in the middle of a body', async () => {
    assert.equal(codeOf(await post((_, response) => response.write('12'), 50)), 'timeout');
  });
});
