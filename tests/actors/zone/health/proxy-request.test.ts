// The request of `skein why URL`, against real servers.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { createServer as createHttpsServer } from 'node:https';
import type { AddressInfo, Server } from 'node:net';
import { requestProxy } from '../../../../actors/zone/health/proxy-request.ts';
import type { ProxyResponse } from '../../../../actors/objects/ingress/proxy-response.ts';
import { createAuthority } from '../../api/certificates.ts';

const address = '127.0.0.1';

async function responseOf(server: Server, url: string): Promise<ProxyResponse> {
  await once(server.listen(0, address), 'listening');
  const { port } = server.address() as AddressInfo;
  return requestProxy(new URL(url), { address, port }).finally(() => server.close());
}

describe('a request to the ingress proxy', () => {
  it('has the host and path of the URL, and follows no redirect', async () => {
    const server = createServer(({ headers, url }, response) =>
      response.writeHead(302, { location: `${headers.host}${url}` }).end(),
    );
    const response = await responseOf(server, 'http://shop.test:81/cart?a=1');
    assert.ok('status' in response && response.durationMs! > 0);
    assert.deepEqual(response, {
      durationMs: response.durationMs,
      status: 302,
      location: 'shop.test:81/cart?a=1',
      certificate: undefined,
    });
  });

  it('returns a broken connection as an error', async () => {
    const server = createServer(({ socket }) => socket.destroy());
    assert.ok('error' in (await responseOf(server, 'http://shop.test/')));
  });

  it('tells a certificate for another host from an unknown issuer', async () => {
    const { key, certificate } = await (
      await createAuthority()
    ).issue('CN=shop', 'server', ['shop.test']);
    const isUntrusted = async (host: string): Promise<boolean | undefined> => {
      const server = createHttpsServer({ key, cert: certificate }, (_request, response) =>
        response.end(),
      );
      const response = await responseOf(server, `https://${host}/`);
      return 'status' in response ? response.certificate?.isUntrusted : undefined;
    };
    assert.equal(await isUntrusted('shop.test'), true);
    assert.equal(await isUntrusted('blog.test'), false);
  });
});
