// Relays the WebSocket of the dashboard's terminal from `skein dashboard` to a peer, as the kubeconfig's user.

import type { WebSocket } from 'ws';
import type { Client } from '../../client/client.ts';
import { refusalOf } from '../../client/streams/exec-socket.ts';

export const EXEC_PROTOCOL = 'v5.channel.k8s.io';
const STATUS_CHANNEL = 3;
const CONNECT_TIMEOUT_MS = 30_000;
const EXEC_PATH = /^\/api\/v1\/namespaces\/[\w-]+\/pods\/[\w.-]+\/exec\?[^#]*$/;

/** Passes on each message, and reads the next one only when it has been sent. */
function forward(from: WebSocket, to: WebSocket): void {
  from.on('message', (message: Buffer) => {
    from.pause();
    to.send(message, () => from.resume());
  });
}

/** A peer's refusal reaches the browser as the session's final Status, since a page cannot read a failed handshake. */
export function relayExec(browser: WebSocket, client: Client, path: string): void {
  const fail = ({ message }: { readonly message: string }): void => {
    const status = JSON.stringify({ status: 'Failure', message });
    browser.send(Buffer.concat([Buffer.of(STATUS_CHANNEL), Buffer.from(status)]));
    browser.resume();
    browser.close();
  };
  browser.on('error', () => browser.terminate());
  if (!EXEC_PATH.test(path)) return fail({ message: `${path} is not the exec path of a pod` });
  const upstream = client.openSocket({
    path,
    protocol: EXEC_PROTOCOL,
    timeoutMs: CONNECT_TIMEOUT_MS,
  });
  browser.pause();
  browser.once('close', () => upstream.terminate());
  forward(upstream, browser);
  upstream.once('open', () => {
    forward(browser, upstream);
    browser.resume();
  });
  upstream.once('close', () => browser.close());
  upstream.on('error', fail);
  upstream.once('unexpected-response', (_request, response) => {
    void refusalOf(response, response.statusCode ?? 0).then(fail, fail);
  });
}
