// Calls the engine's CRI socket for the small programs that outlive the peer.
//
// Their few calls are encoded by hand, because a gRPC library would be a hundred times their size.

import { connect } from 'node:http2';

const varint = (value: number): readonly number[] =>
  value < 128 ? [value] : [(value & 127) | 128, ...varint(value >>> 7)];

export const int = (field: number, value: number): Buffer =>
  Buffer.from([field << 3, ...varint(value)]);

export function text(field: number, value: string): Buffer {
  const bytes = Buffer.from(value);
  return Buffer.concat([Buffer.from([(field << 3) | 2, ...varint(bytes.length)]), bytes]);
}

/** A unary gRPC call. Resolves with whether it succeeded. */
export async function call(
  socket: string,
  method: string,
  fields: readonly Buffer[],
  timeoutMs?: number,
): Promise<boolean> {
  const message = Buffer.concat(fields);
  const prefix = Buffer.alloc(5);
  prefix.writeUInt32BE(message.length, 1);
  const session = connect('http://localhost', { path: socket } as object).on('error', () => {});
  const isOk = await new Promise<boolean>((resolve) => {
    if (timeoutMs !== undefined) session.setTimeout(timeoutMs, () => resolve(false));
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
