// `kubectl exec` through a relay, such as a light peer or another zone, that loses its link to the pod's side.

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ok } from '../../runtime/index.ts';
import { createHttpsFixture, type HttpsFixture } from '../actors/api/http/https-fixture.ts';
import { clientsOrSkip, type ClientRelease } from './clients.ts';

const FETCH_MS = 300_000;
const CLIENTS: readonly (readonly [ClientRelease, 'SPDY' | 'WebSocket'])[] = [
  ['1.20', 'SPDY'],
  ['1.36', 'SPDY'],
  ['1.36', 'WebSocket'],
];

describe('kubectl exec through a relay', function () {
  this.timeout(FETCH_MS);
  let https: HttpsFixture;
  let relay: Server;
  let directory: string;
  const relayed = new Set<Socket>();

  before(async () => {
    https = await createHttpsFixture();
    const spec = { nodeName: 'n1', containers: [{ name: 'c', image: 'x' }] };
    const pod = { metadata: { name: 'p' }, spec };
    await https.fixture.json('POST', '/api/v1/namespaces/default/pods', pod);
    relay = createServer((client) => {
      const server = connect(https.server.port, '127.0.0.1');
      relayed.add(server.on('error', () => undefined).on('close', () => client.end()));
      client.on('error', () => server.destroy());
      client.pipe(server).pipe(client);
    });
    await once(relay.listen(0, '127.0.0.1'), 'listening');
    directory = mkdtempSync(join(tmpdir(), 'skein-cut-exec-'));
    writeFileSync(join(directory, 'ca'), https.authority.certificate);
    writeFileSync(join(directory, 'certificate'), https.admin.certificate);
    writeFileSync(join(directory, 'key'), https.admin.key);
    writeFileSync(join(directory, 'kubeconfig'), '');
  });

  after(async () => {
    relay.close();
    await https.server.close(0);
    rmSync(directory, { recursive: true });
  });

  for (const [release, transport] of CLIENTS) {
    it(`${release} over ${transport} exits with 0 only if the command has ended`, async function () {
      const { kubectl } = await clientsOrSkip(this, release);
      const flags = [
        `--server=https://127.0.0.1:${(relay.address() as AddressInfo).port}`,
        '--kubeconfig=kubeconfig',
        '--certificate-authority=ca',
        '--client-certificate=certificate',
        '--client-key=key',
      ];
      const env = {
        HOME: directory,
        KUBECTL_REMOTE_COMMAND_WEBSOCKETS: String(transport === 'WebSocket'),
      };
      const exitCodeAfter = async (ending: number | 'cut'): Promise<unknown> => {
        const next = https.streams.nextCommand();
        const child = spawn(kubectl, [...flags, 'exec', 'p', '--', 'dump'], {
          cwd: directory,
          env,
          stdio: ['ignore', 'pipe', 'ignore'],
        });
        const exited = once(child, 'exit');
        const command = await next;
        command.stdout.write('the first half');
        await once(child.stdout, 'data');
        if (ending === 'cut') relayed.forEach((server) => server.destroy());
        else {
          command.stdout.end();
          command.stderr.end();
          command.exit(ok(ending));
        }
        return (await exited)[0];
      };
      assert.equal(await exitCodeAfter(0), 0);
      assert.equal(await exitCodeAfter(7), 7);
      assert.equal(await exitCodeAfter('cut'), 1);
    });
  }
});
