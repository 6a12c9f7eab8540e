// Fake containers for command tests: commands in a pod run as local processes, and its ports are this machine's.

import { spawn } from 'node:child_process';
import { connect } from 'node:net';
import type { PodStreams } from '../../actors/objects/containers/pod-streams.ts';
import { failed, ok, SkeinError } from '../../runtime/index.ts';

/** Commands run in that directory. */
export const podProcesses = (directory: string): Partial<PodStreams> => ({
  exec: (_target, { command: [program = '', ...words] }) => {
    const child = spawn(program, words, { cwd: directory });
    const exited = new Promise<ReturnType<typeof ok<number>>>((done) =>
      child.on('close', (code) => done(ok(code ?? 1))),
    );
    child.stdin.on('error', () => undefined);
    const { stdin, stdout, stderr } = child;
    const kill = (): void => void child.kill();
    return Promise.resolve(ok({ stdin, stdout, stderr, exited, resize: () => undefined, kill }));
  },
  connect: (_target, port) =>
    new Promise((done) => {
      const socket = connect(port, '127.0.0.1');
      socket.once('connect', () => done(ok(socket)));
      socket.once('error', (error) => done(failed(new SkeinError('unavailable', error.message))));
    }),
});
