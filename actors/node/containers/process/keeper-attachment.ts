// Attaches a peer to a running container: converts the keeper's lines to the streams of a session.

import { PassThrough, Writable } from 'node:stream';
import { failed, ok, SkeinError, type Result } from '../../../../runtime/index.ts';
import type { ExecSession } from '../../../objects/containers/pod-streams.ts';
import { ATTACHED_BYTES, type AttachedInput, type KeeperReply } from '../keeper/keeper-protocol.ts';
import { readLines } from './keeper-client.ts';
import { openKeeperSocket } from './keeper-socket.ts';

/** Errors: not-found (the container is not running), unavailable (no keeper), unsupported (an older keeper). */
export function attachThroughKeeper(
  podPath: string,
  instance: string,
  stdin: boolean,
): Promise<Result<ExecSession>> {
  const reached = openKeeperSocket(podPath);
  if (!reached.ok) return Promise.resolve(reached);
  const socket = reached.value;
  const stdout = new PassThrough();
  const stderr = new PassThrough();
  const say = (message: AttachedInput, done?: () => void): void => {
    if (socket.writable) socket.write(`${JSON.stringify(message)}\n`, () => done?.());
    else done?.();
  };
  const input = new Writable({
    write: (chunk: Buffer, _encoding, done) => {
      let last = done;
      for (let at = 0; at < chunk.length; at += ATTACHED_BYTES) {
        const data = chunk.subarray(at, at + ATTACHED_BYTES).toString('base64');
        const isLast = at + ATTACHED_BYTES >= chunk.length;
        say({ type: 'input', data }, isLast ? last : undefined);
        if (isLast) last = () => {};
      }
    },
    final: (done) => say({ type: 'input-end' }, done),
  });
  for (const stream of [input, stdout, stderr]) stream.on('error', () => {});

  return new Promise((resolve) => {
    let end: Result<number> = failed(
      new SkeinError('unavailable', "the pod's keeper closed the attached connection"),
    );
    const exited = new Promise<Result<number>>((settle) => {
      socket.once('close', () => {
        stdout.end();
        stderr.end();
        input.destroy();
        settle(end);
        resolve(failed(new SkeinError('unavailable', `no keeper answers in ${podPath}`)));
      });
    });
    const write = (output: PassThrough, data: string): void => {
      if (output.write(Buffer.from(data, 'base64'))) return;
      socket.pause();
      output.once('drain', () => socket.resume());
    };
    const receive = (line: string): void => {
      const reply = JSON.parse(line) as KeeperReply;
      switch (reply.type) {
        case 'done':
          resolve(
            ok({
              stdin: input,
              stdout,
              stderr,
              exited,
              resize: (columns, rows) => say({ type: 'resize', columns, rows }),
              kill: () => socket.destroy(),
            }),
          );
          return;
        case 'refused':
          resolve(failed(new SkeinError('not-found', reply.message)));
          socket.destroy();
          return;
        case 'output':
          write(reply.stream === 'stdout' ? stdout : stderr, reply.data);
          return;
        case 'output-end':
          end = ok(0);
          return;
        case 'changed':
          return;
      }
    };
    readLines(socket, receive);
    socket.on('error', () => socket.destroy());
    socket.on('connect', () =>
      socket.write(`${JSON.stringify({ id: 1, type: 'attach', instance, stdin })}\n`),
    );
  });
}
