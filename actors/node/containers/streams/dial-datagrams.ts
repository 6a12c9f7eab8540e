// Adapter: opens a UDP flow to a pod on this machine, or to another address.

import { createSocket } from 'node:dgram';
import type { Duplex } from 'node:stream';
import { failed, ok, SkeinError, type Result } from '../../../../runtime/index.ts';
import { createDatagramStream } from '../../../objects/containers/datagram-stream.ts';

/** Only a reply shows whether anything is listening. */
export function dialDatagrams(host: string, port: number): Promise<Result<Duplex>> {
  return new Promise((resolve) => {
    const socket = createSocket(host.includes(':') ? 'udp6' : 'udp4');
    const { stream, take } = createDatagramStream(
      (datagram, sent) => socket.send(datagram, sent),
      () => void socket.close(),
    );
    socket.on('error', ({ message }) => {
      stream.destroy();
      resolve(failed(new SkeinError('unavailable', `${host}:${port}: ${message}`)));
    });
    socket.on('message', take);
    // A listener is used because the callback of `connect` would also be called after a failure.
    socket.once('connect', () => resolve(ok(stream)));
    socket.connect(port, host);
  });
}
