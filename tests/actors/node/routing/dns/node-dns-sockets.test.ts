// DNS over real sockets, queried by Skein's own client and by dig.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { promisify } from 'node:util';
import { encode } from 'dns-packet';
import { isReplyTo } from '../../../../../actors/node/routing/dns/dns-message.ts';
import { createDnsServer } from '../../../../../actors/node/routing/dns/dns-server.ts';
import { createNodeDnsSockets } from '../../../../../actors/node/routing/dns/node-dns-sockets.ts';
import { missingPackages } from '../../../../debian-packages.ts';
import { somePorts } from '../../../../some-ports.ts';
import { view } from './cluster-zone.ts';
import { skipBecause } from '../../../../skip-because.ts';

const run = promisify(execFile);
const HOST = '127.0.0.1';
/** Longer than this process, which is both ends, may stand still. */
const EXCHANGE_MS = 60_000;

describe('a name server', () => {
  const answer = createDnsServer({
    ranges: () => [],
    view,
    forwarderFor: () => () => Promise.resolve(undefined),
  });
  const question = encode({
    type: 'query',
    id: 5,
    questions: [{ name: 'web.default.svc.cluster.local', type: 'A' }],
  });
  const isReply = (reply: Buffer): boolean => isReplyTo(question, reply);
  let port: number;
  let sockets: ReturnType<typeof createNodeDnsSockets>;
  let close: () => void;

  before(async () => {
    [port] = (await somePorts(1)) as [number];
    sockets = createNodeDnsSockets(port, EXCHANGE_MS);
    const opened = await sockets.listen(HOST, answer);
    if (!opened.ok) throw opened.error;
    ({ close } = opened.value);
  });
  after(() => close());

  it('answers datagrams and streams', async () => {
    for (const isDatagram of [true, false]) {
      const reply = await sockets.exchange(HOST, question, isDatagram, isReply);
      assert.ok(reply?.includes(Buffer.from([10, 96, 7, 7])), `${isDatagram}`);
    }
  });

  it('does not take an address that is in use', async () => {
    const second = await sockets.listen(HOST, answer);
    assert.ok(!second.ok && second.error.code === 'conflict');
  });

  it('reports when no server answers', async () => {
    const [other] = await somePorts(1);
    const nobody = createNodeDnsSockets(other, EXCHANGE_MS);
    assert.equal(await nobody.exchange(HOST, question, true, isReply), undefined);
    assert.equal(await nobody.exchange(HOST, question, false, isReply), undefined);
  });

  it('ignores a forged response and waits for the right one', async () => {
    const server = createSocket('udp4');
    server.on('message', (asked, client) => {
      const reply = Buffer.from(asked);
      reply.writeUInt16BE(0x8000, 2);
      const forged = Buffer.from(reply);
      forged.writeUInt16BE(6, 0);
      server.send(forged, client.port, client.address);
      server.send(reply, client.port, client.address);
    });
    server.bind(0, HOST);
    await once(server, 'listening');
    const reply = await createNodeDnsSockets(server.address().port, EXCHANGE_MS).exchange(
      HOST,
      question,
      true,
      isReply,
    );
    server.close();
    assert.equal(reply?.readUInt16BE(0), 5);
  });

  describe('asked by dig', () => {
    before(async function () {
      const packages = [{ name: 'bind9-dnsutils', holds: '/usr/bin/dig' }];
      skipBecause(this, 'dig', missingPackages(packages));
    });

    const dig = async (...words: readonly string[]): Promise<string> => {
      const { stdout } = await run('dig', [`@${HOST}`, '-p', String(port), ...words]);
      return stdout;
    };

    it('is understood without a warning', async () => {
      for (const way of ['+notcp', '+tcp', '+noedns']) {
        const said = await dig(way, 'web.default.svc.cluster.local');
        assert.match(said, /status: NOERROR/);
        assert.match(said, /web\.default\.svc\.cluster\.local\. 5 IN\s+A\s+10\.96\.7\.7/);
        assert.doesNotMatch(said, /WARNING: (?!\.local)|malformed|extra bytes/i);
      }
    });

    it('names ports, aliases and authorities as it reads them', async () => {
      const ports = await dig('+short', 'SRV', '_sql._tcp.db.default.svc.cluster.local');
      assert.match(ports, /^0 100 5433 db-0\.db\.default\.svc\.cluster\.local\.$/m);
      const alias = await dig('+short', 'CNAME', 'outside.default.svc.cluster.local');
      assert.equal(alias, 'www.example.com.\n');
      const nobody = await dig('nobody.default.svc.cluster.local');
      assert.match(nobody, /status: NXDOMAIN/);
      assert.match(nobody, /cluster\.local\.\s+5\s+IN\s+SOA\s+ns\.dns\.cluster\.local\./);
    });
  });
});
