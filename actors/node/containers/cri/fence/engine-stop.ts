// Stops a container gracefully for the fence process, through the engine's CRI socket.
//
// The two calls are encoded by hand, because a gRPC library would be a hundred times the size of the fence.

import { connect } from 'node:http2';
import { sinceBootMs } from '../../keeper/deadline.ts';
import { runStopHook } from '../../keeper/stop-hook.ts';
import type { FencedPod, FencedStop } from './fence-files.ts';
import { killContained, terminateContained } from './pod-processes.ts';

/** If the engine is down, an exec hook is skipped and the stop signal is SIGTERM. */
export async function stopGracefully(
  id: string,
  { untilMs, cgroup }: FencedPod,
  { socket, hooks }: FencedStop,
): Promise<void> {
  const withinMs = untilMs - sinceBootMs();
  setTimeout(() => void killContained([id], cgroup), withinMs);
  const timeout = Math.ceil(withinMs / 1_000);
  await runStopHook(hooks[id], withinMs, (command) =>
    call(socket, 'ExecSync', [text(1, id), ...command.map((arg) => text(2, arg)), int(3, timeout)]),
  );
  const isStopped = await call(socket, 'StopContainer', [text(1, id), int(2, timeout)]);
  if (!isStopped) await terminateContained(id, cgroup);
}

const varint = (value: number): readonly number[] =>
  value < 128 ? [value] : [(value & 127) | 128, ...varint(value >>> 7)];

const int = (field: number, value: number): Buffer => Buffer.from([field << 3, ...varint(value)]);

function text(field: number, value: string): Buffer {
  const bytes = Buffer.from(value);
  return Buffer.concat([Buffer.from([(field << 3) | 2, ...varint(bytes.length)]), bytes]);
}

/** A unary gRPC call. Resolves with whether it succeeded. */
async function call(socket: string, method: string, fields: readonly Buffer[]): Promise<boolean> {
  const message = Buffer.concat(fields);
  const prefix = Buffer.alloc(5);
  prefix.writeUInt32BE(message.length, 1);
  const session = connect('http://localhost', { path: socket } as object).on('error', () => {});
  const isOk = await new Promise<boolean>((resolve) => {
    session
      .request({
        ':method': 'POST',
        ':path': `/runtime.v1.RuntimeService/${method}`,
        'content-type': 'application/grpc',
        te: 'trailers',
      })
      .on('trailers', (trailers: Record<string, string>) =>
        resolve(trailers['grpc-status'] === '0'),
      )
      .on('error', () => resolve(false))
      .on('close', () => resolve(false))
      .resume()
      .end(Buffer.concat([prefix, message]));
  });
  session.destroy();
  return isOk;
}
