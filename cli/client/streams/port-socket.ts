// Forwards one connection to a pod's port over a WebSocket: channel 0 carries the data, channel 1 errors.

import type { Socket } from 'node:net';
import { WebSocket } from 'ws';
import type { Client } from '../client.ts';
import { refusalOf } from './exec-socket.ts';
import { unreachablePeer, type CommandFailure } from '../../shell/failure.ts';

const PROTOCOL = 'v4.channel.k8s.io';
const CHANNEL = { data: 0, error: 1 } as const;
/** Above this many unsent bytes, the local connection is paused. */
const UNSENT_LIMIT_BYTES = 1024 * 1024;
/** Each channel begins with the number of its port. */
const PORT_BYTES = 2;
/** The only close code with which a peer of any release reports that the pod has ended the connection. */
const NORMAL_CLOSURE = 1000;

/** Sends a TCP reset, so that the local client does not take a cut for the end of the data. */
function resetConnection(local: Socket): void {
  // A socket that is shutting down cannot be reset.
  if (local.writable) local.resetAndDestroy();
  else local.destroy();
}

/**
 * Connects a local connection to the port. Resolves when either side has ended, with the text of the error channel if
 * it had any. Rejects if the peer refuses.
 */
export function joinPort(client: Client, path: string, local: Socket): Promise<string | undefined> {
  const { server } = client.peer();
  const socket = client.openSocket({ path, protocol: PROTOCOL });
  const begun = new Set<number>();
  let errorText = '';
  local.pause();
  local.on('data', (chunk: Buffer) => {
    if (socket.readyState !== WebSocket.OPEN) return;
    if (socket.bufferedAmount > UNSENT_LIMIT_BYTES) local.pause();
    socket.send(Buffer.concat([Buffer.of(CHANNEL.data), chunk]), () => {
      if (socket.bufferedAmount <= UNSENT_LIMIT_BYTES) local.resume();
    });
  });
  local.on('error', () => socket.close());
  local.on('close', () => socket.close());
  socket.on('open', () => local.resume());
  socket.on('message', (message: Buffer) => {
    const channel = message[0]!;
    const bytes = message.subarray(begun.has(channel) ? 1 : 1 + PORT_BYTES);
    begun.add(channel);
    if (channel === CHANNEL.error) errorText += bytes.toString('utf8');
    else if (bytes.length > 0 && !local.write(bytes)) {
      socket.pause();
      local.once('drain', () => socket.resume());
    }
  });
  return new Promise((resolve, reject: (failure: CommandFailure) => void) => {
    socket.on('unexpected-response', (_request, response) => {
      local.destroy();
      void refusalOf(response, response.statusCode ?? 0, 'port-forward').then(reject, reject);
    });
    socket.on('error', (error) => {
      resetConnection(local);
      reject(unreachablePeer(`Lost the connection to ${server}: ${error.message}.`, error));
    });
    socket.on('close', (code) => {
      if (code === NORMAL_CLOSURE && errorText === '') local.end();
      else resetConnection(local);
      resolve(errorText === '' ? undefined : errorText);
    });
  });
}
