// Scrapes follow no redirects and send no identity, and responses are limited in size and time.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { IncomingHttpHeaders, RequestListener, Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { scrapeByHttp } from '../../../../../actors/node/metrics/scrape/http-scrape.ts';

describe('a scrape by HTTP', () => {
  const servers: Server[] = [];
  afterEach(() => {
    for (const server of servers.splice(0)) {
      server.closeAllConnections();
      server.close();
    }
  });

  const scrape = async (listener: RequestListener): Promise<string> => {
    const server = createServer(listener).listen(0, '127.0.0.1');
    servers.push(server);
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    const address = { host: '127.0.0.1', port, path: '/metrics?x=y', isTls: false };
    const answer = await scrapeByHttp(address, new AbortController().signal);
    return answer.ok ? answer.value.toString() : answer.error.message;
  };

  it('returns what the pod exports, and sends it no identity', async () => {
    let asked: IncomingHttpHeaders = {};
    const text = await scrape((request, response) => {
      asked = request.headers;
      assert.equal(request.url, '/metrics?x=y');
      response.end('grüße 1\n');
    });
    assert.equal(text, 'grüße 1\n');
    assert.equal(asked.authorization, undefined);
    assert.equal(asked.cookie, undefined);
  });

  it('follows no redirect', async () => {
    const said = await scrape((request, response) => {
      assert.equal(request.url, '/metrics?x=y');
      response.writeHead(302, { location: '/other' }).end();
    });
    assert.match(said, /status 302, and redirects are not followed/);
  });

  it('fails on a response that is too long, or truncated', async () => {
    const long = await scrape((_, response) => response.end(Buffer.alloc(11 * 1024 * 1024, '#')));
    assert.match(long, /longer than 10 MiB/);
    const short = await scrape((_, response) =>
      response.setHeader('content-type', 'application/openmetrics-text').end('a 1\n'),
    );
    assert.match(short, /truncated/);
  });

  it('reports why a target is unreachable', async () => {
    const address = { host: '127.0.0.1', port: 1, path: '/a b', isTls: false };
    const answer = await scrapeByHttp(address, new AbortController().signal);
    assert.equal(answer.ok, false);
  });
});
