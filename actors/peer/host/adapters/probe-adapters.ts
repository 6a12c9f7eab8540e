// The probe's adapter to a real machine: this peer's executable, TCP, and the file with the last result.

import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { connect, createServer } from 'node:net';
import { writePrivateFile } from '../../../../mesh/index.ts';
import { evaluateCommand } from '../../../node/containers/process/own-node.ts';
import { probeResultSchema } from '../../../node/health/probe-result.ts';
import type { ProbeMachine } from '../../../resources/health/probe/probe-machine.ts';

const LIBRARY_DIRECTORIES = ['/usr', '/lib', '/lib64'];
const CONNECT_TIMEOUT_MS = 3_000;

export const hostProbe = (resultFile: string): ProbeMachine => ({
  evaluate: evaluateCommand(),
  paths: [...LIBRARY_DIRECTORIES.filter(existsSync), process.execPath],
  listen: (host, port) =>
    new Promise((resolve) => {
      const server = createServer((socket) => socket.destroy());
      server.on('error', () => resolve(() => undefined));
      server.listen({ host, port }, () => resolve(() => server.close()));
    }),
  connect: (host, port) =>
    new Promise((resolve) => {
      const socket = connect({ host, port, timeout: CONNECT_TIMEOUT_MS });
      const settle = (why: string | undefined): void => {
        socket.destroy();
        resolve(why);
      };
      socket.once('connect', () => settle(undefined));
      socket.once('timeout', () => settle('timeout'));
      socket.once('error', ({ code, message }: NodeJS.ErrnoException) => settle(code ?? message));
    }),
  load: () =>
    readFile(resultFile, 'utf8')
      .then((text) => probeResultSchema.parse(JSON.parse(text)))
      .catch(() => undefined),
  // A full disk is reported by another check.
  save: (result) => writePrivateFile(resultFile, JSON.stringify(result)).catch(() => undefined),
});
