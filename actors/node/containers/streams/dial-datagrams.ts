// Adapter: talks to a UDP port of a pod of this machine, or of another address.

import { createSocket } from 'node:dgram';
import type { Duplex } from 'node:stream';
import { failed, ok, SkeinError } from '../../../../runtime/index.ts';
import type { Result } from '../../../../runtime/index.ts';
import { createDatagramStream } from '../../../objects/containers/datagram-stream.ts';

/** Whether anybody is there shows only when there is an answer. */
export function dialDatagrams(host: string, port: number): Promise<Result<Duplex>> {
  return new Promise((resolve) => {
    const socket = createSocket(host.includes(':') ? 'udp6' : 'udp4');
    const { stream, take } = createDatagramStream(
      (datagram) => socket.send(datagram, () => undefined),
      () => void socket.close(),
    );
    socket.on('error', ({ message }) => {
      stream.destroy();
      resolve(failed(new SkeinError('unavailable', `${host}:${port}: ${message}`)));
    });
    socket.on('message', take);
    // Given to `connect`, this would be called after a failure, too.
    socket.once('connect', () => resolve(ok(stream)));
    socket.connect(port, host);
  });
}
