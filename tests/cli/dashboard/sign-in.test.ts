// The local proxy of `skein dashboard`: which requests it lets through, and what happens when the peer behind it dies.

import { equal, match } from 'node:assert/strict';
import { once } from 'node:events';
import { request } from 'node:http';
import { join } from 'node:path';
import { WebSocket } from 'ws';
import { createClient, type Client } from '../../../cli/client/client.ts';
import { startLocalServer, type LocalServer } from '../../../cli/dashboard/local-server.ts';
import { readKubeconfig } from '../../../cli/client/kubeconfig/kubeconfig.ts';
import { startApiServer, type ApiServer } from '../api-server.ts';

interface Said {
  readonly status: number;
  readonly text: string;
}

const NAMESPACES = '/api/v1/namespaces';

describe('the local proxy of skein dashboard', () => {
  const peers: ApiServer[] = [];
  let client: Client;
  let door: LocalServer;
  let origin: string;

  const call = (
    path: string,
    headers: Record<string, string> = {},
    [method, body]: readonly [string, string] = ['GET', ''],
  ): Promise<Said> =>
    new Promise((resolve, reject) => {
      const asked = request(origin, { path, method, headers }, (answer) => {
        let text = '';
        answer.setEncoding('utf8').on('data', (more: string) => (text += more));
        answer.on('end', () => resolve({ status: answer.statusCode ?? 0, text }));
      });
      asked.on('error', reject);
      asked.end(body);
    });
  const redeem = (word: string): Promise<Said> => call('/ui/session', {}, ['POST', word]);
  const newToken = async (): Promise<string> => {
    const { text } = await redeem(door.link().split('#word=')[1]!);
    return text;
  };

  before(async () => {
    const first = await startApiServer();
    peers.push(first, await startApiServer({ store: first.fixture.store }));
    const known = peers.map(({ directory }) => readKubeconfig(join(directory, 'kubeconfig')));
    client = createClient({
      peers: known.flatMap((file) => file.peers),
      mayMoveOn: true,
      note: () => undefined,
    });
    door = await startLocalServer(client, 0);
    origin = new URL(door.link()).origin;
  });
  after(async () => {
    await door.close();
    client.close();
    for (const peer of peers) await peer.close();
  });

  it('accepts each link once, and no client without one', async () => {
    const word = door.link().split('#word=')[1]!;
    const opened = await redeem(word);
    equal(opened.status, 200);
    equal((await redeem(word)).status, 403);
    equal((await call(NAMESPACES)).status, 401);
    equal((await call(NAMESPACES, { authorization: 'Bearer guessed' })).status, 401);
    const { status, text } = await call(NAMESPACES, { authorization: `Bearer ${opened.text}` });
    equal(status, 200);
    match(text, /"default"/);
  });

  it('serves only static files to unauthenticated clients', async () => {
    for (const way of ['..', '%2e%2e', '.%2E', 'x/../..']) {
      equal((await call(`/ui/${way}${NAMESPACES}`)).status, 401, way);
    }
    equal((await call(`/ui/..\\${NAMESPACES.slice(1)}`)).status, 401);
  });

  it('rejects other host names that resolve to it', async () => {
    const authorization = `Bearer ${await newToken()}`;
    const { status } = await call(NAMESPACES, { authorization, host: 'example.org' });
    equal(status, 421);
  });

  it('forwards watches and their errors, and fails over to the next peer', async () => {
    const token = await newToken();
    const open = (path: string): WebSocket =>
      new WebSocket(`${origin.replace('http', 'ws')}${path}`, [
        'skein.lines',
        `skein.token.${token}`,
      ]);
    const refused = open('/api/v1/nothing?watch=true');
    equal((await once(refused, 'close'))[0], 4_404);

    const watching = open(`${NAMESPACES}?watch=true`);
    const [first] = (await once(watching, 'message')) as [Buffer];
    match(first.toString(), /"ADDED"/);
    const broken = once(watching, 'close');
    await peers.shift()!.close();
    await broken;
    const { status, text } = await call(NAMESPACES, { authorization: `Bearer ${token}` });
    equal(status, 200);
    match(text, /"default"/);
  });
});
