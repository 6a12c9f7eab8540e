// Registries and mirrors as they occur: project paths, sign-in pages, tokens, rate limits and private authorities.

import assert from 'node:assert/strict';
import type { RequestListener } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { createHttpsRegistries } from '../../../../actors/node/images/https-registries.ts';
import {
  createRegistryLocator,
  serversOf,
} from '../../../../actors/node/images/registry-location.ts';
import type { RegistryLocation } from '../../../../actors/node/images/registry.ts';
import { unwrap } from '../../../../runtime/index.ts';
import { withCleanEnvironment } from '../../../clean-environment.ts';
import { loopbackServers } from '../../../loopback-servers.ts';
import { createAuthority } from '../../api/certificates.ts';
import { asStored } from '../../../stored-objects.ts';

const DIGEST = `sha256:${'b'.repeat(64)}`;
const found: RequestListener = (_request, response) =>
  response.setHeader('docker-content-digest', DIGEST).end('blob');
const base64 = (text: string): string => Buffer.from(text).toString('base64');

describe('a mirror', () => {
  withCleanEnvironment();
  const serve = loopbackServers();
  /** The registry itself is on loopback too. */
  const locate = async (registry: RequestListener, ...mirrors: readonly string[]) => {
    const { host, url } = await serve(registry);
    return { registry: host, repository: 'team/app', mirrors: [...mirrors, url] };
  };
  const resolve = async (location: RegistryLocation): Promise<string> =>
    unwrap(await createHttpsRegistries().resolve(location, '1'));

  it('is asked below its path, which gets /v2 only if it has none, and is told the registry', async () => {
    const asked: unknown[] = [];
    const lacks: RequestListener = ({ url }, response) => {
      asked.push(decodeURIComponent(url!));
      response.writeHead(404).end();
    };
    const { url } = await serve(lacks);
    const location = await locate(lacks, `${url}/v2/hub/`, `${url}/nexus`, `${url}/v2`);
    await assert.rejects(resolve(location), { code: 'not-found' });
    const path = '/team/app/manifests/1';
    const mirrored = ['/v2/hub', '/nexus/v2', '/v2'].map(
      (root) => `${root}${path}?ns=${location.registry}`,
    );
    assert.deepEqual(asked, [...mirrored, `/v2${path}`]);
  });

  it("comes before an engine's own servers, which replace the registry", async () => {
    const engine = {
      overridesRegistry: async () => true,
      registryHosts: async () => [{ url: 'https://company.test/v2' }],
    };
    const mirrors = { 'lan.test': ['https://mirror.test', 'http://lan.test'] };
    const find = createRegistryLocator(
      engine,
      () => ({ mirrors, whenAway: 'known' }),
      () => undefined,
    );
    const servers = serversOf(await find({ registry: 'lan.test', repository: 'app' }));
    assert.deepEqual(
      servers.map(({ url }) => url),
      ['https://mirror.test/v2', 'https://company.test/v2'],
    );
  });

  it('is skipped if it sends a web page, or other JSON', async () => {
    const page = await serve((_request, response) =>
      response.setHeader('content-type', 'text/html').end('<p>'),
    );
    const json = await serve((_request, response) => response.end('{"status": "sign in"}'));
    assert.equal(await resolve(await locate(found, page.url, json.url)), DIGEST);
    const blob = await createHttpsRegistries().open(
      await locate(found, page.url),
      'blobs',
      DIGEST,
      0,
    );
    assert.equal(String(await buffer(unwrap(blob).bytes)), 'blob');
    const down = await locate((_request, response) => response.writeHead(503).end(), page.url);
    await assert.rejects(resolve(down), /sent text\/html .*\/v2\/PROJECT; .* status 503/);
  });

  it("gets its own entry of the zone's Secret, whose ca.crt is trusted", async () => {
    const authority = await createAuthority();
    const { url, host } = await serve(
      (request, response) =>
        request.headers.authorization === `Basic ${base64('robot:key')}`
          ? found(request, response)
          : response.writeHead(401, { 'www-authenticate': 'Basic realm="harbor"' }).end(),
      await authority.issue('CN=harbor', 'server', ['127.0.0.1']),
    );
    const auths = {
      [`${host}/hub`]: { auth: base64('robot:key') },
      [host]: { auth: base64('a:b') },
    };
    const data = {
      '.dockerconfigjson': base64(JSON.stringify({ auths })),
      'ca.crt': base64(authority.certificate),
    };
    const location = await locate(
      (_request, response) => response.writeHead(404).end(),
      `${url}/v2/hub`,
    );
    await assert.rejects(resolve(location), /trust store/);
    assert.equal(await resolve({ ...location, secret: asStored({ data }) }), DIGEST);
  });

  it('issues one token for all blobs, and a new one for each decision on access', async () => {
    let issued = 0;
    const tokens = await serve((_request, response) => response.end(`{"token": "t${++issued}"}`));
    const location = await locate((request, response) =>
      request.headers.authorization === `Bearer t${issued}`
        ? found(request, response)
        : response.writeHead(401, { 'www-authenticate': `Bearer realm="${tokens.url}"` }).end(),
    );
    const registries = createHttpsRegistries();
    const read = async (at: RegistryLocation) =>
      buffer(unwrap(await registries.open(at, 'blobs', DIGEST, 0)).bytes);
    unwrap(await registries.resolve(location, '1'));
    await Promise.all([location, location, location].map(read));
    assert.equal(issued, 1);
    unwrap(await registries.resolve(location, '1'));
    assert.equal(issued, 2);
    issued = 10;
    await read(location);
    assert.equal(issued, 11, 'a token that is refused is replaced');
    await read({ ...location, credentials: { username: 'other', password: 'pod' } });
    assert.equal(issued, 12);
  });

  it('is left alone for its Retry-After, by the credentials that were limited', async () => {
    let requests = 0;
    const location = await locate((_request, response) => {
      requests++;
      response
        .writeHead(429, { 'retry-after': '600' })
        .end('{"errors":[{"message":"pull rate limit"}]}');
    });
    const registries = createHttpsRegistries();
    const paying = { ...location, credentials: { username: 'a', password: 'b' } };
    for (const at of [location, location, paying]) {
      const opened = await registries.open(at, 'blobs', DIGEST, 0);
      assert.match(opened.ok ? '' : opened.error.message, /status 429 .*: pull rate limit/);
    }
    assert.equal(requests, 2);
  });
});
