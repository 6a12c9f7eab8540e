// Who may open the terminal's WebSocket, at a peer and at the local server of `skein dashboard`.

import { deepEqual, equal } from 'node:assert/strict';
import { join } from 'node:path';
import { WebSocket, type ClientOptions } from 'ws';
import { createClient } from '../../../cli/client/client.ts';
import { tlsOf } from '../../../cli/client/https-transport.ts';
import { startLocalServer } from '../../../cli/dashboard/local-server.ts';
import { readKubeconfig } from '../../../cli/client/kubeconfig/kubeconfig.ts';
import { ADMIN_TOKEN } from '../../actors/api/api-fixture.ts';
import { startShownApplication, type ShownApplication } from './shown-application.ts';

const EXEC = '/api/v1/namespaces/shop/pods/web-6c9f7d5b84-0x7k/exec?command=sh&stdout=true';
const FOREIGN = 'https://other.test';

/** The agreed subprotocol, or the status of the refusal. */
function connect(
  server: string,
  token: string,
  origin: string,
  options: ClientOptions = {},
): Promise<string | number> {
  const carrier = `base64url.bearer.authorization.k8s.io.${Buffer.from(token).toString('base64url')}`;
  const protocols = [...(token === '' ? [] : [carrier]), 'v5.channel.k8s.io'];
  const headers = { 'user-agent': 'Mozilla/5.0' };
  const socket = new WebSocket(server.replace('http', 'ws') + EXEC, protocols, {
    ...options,
    origin,
    headers,
  });
  return new Promise<string | number>((resolve, reject) => {
    socket.once('message', () => resolve(socket.protocol));
    socket.once('unexpected-response', (_request, { statusCode }) => resolve(statusCode!));
    socket.on('error', reject);
  }).finally(() => socket.terminate());
}

describe("the terminal's WebSocket", () => {
  let cluster: ShownApplication;
  before(async () => void (cluster = await startShownApplication()));
  after(() => cluster.close());
  const peers = () => readKubeconfig(join(cluster.directory, 'kubeconfig')).peers;

  it('is authenticated by the token in its subprotocol, which is not echoed', async () => {
    const { server, authority: ca } = cluster;
    const outcomes = [ADMIN_TOKEN, 'bob', 'wrong', ''].map((token) =>
      connect(server, token, server, { ca }),
    );
    deepEqual(await Promise.all(outcomes), ['v5.channel.k8s.io', 403, 401, 401]);
  });

  it("is refused to another site's page, even if the browser has a client certificate", async () => {
    const { server } = cluster;
    const certificate = tlsOf(peers()[0]!);
    equal(await connect(server, '', server, certificate), 'v5.channel.k8s.io');
    for (const token of ['', 'anything', ADMIN_TOKEN]) {
      equal(await connect(server, token, FOREIGN, certificate), 403, token);
    }
  });

  it("is relayed by `skein dashboard` only for its own page, with that page's token", async () => {
    const client = createClient({ peers: peers(), mayMoveOn: false, note: () => undefined });
    const local = await startLocalServer(client, 0);
    try {
      const { origin, hash } = new URL(local.link());
      const body = hash.replace('#word=', '');
      const token = await (await fetch(`${origin}/ui/session`, { method: 'POST', body })).text();
      equal(await connect(origin, token, origin), 'v5.channel.k8s.io');
      equal(await connect(origin, token, FOREIGN), 403);
      equal(await connect(origin, '', origin), 401);
      equal(await connect(origin, ADMIN_TOKEN, origin), 401);
    } finally {
      await local.close();
      client.close();
    }
  });
});
