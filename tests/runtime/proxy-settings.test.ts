// Which URLs go through a proxy.

import assert from 'node:assert/strict';
import { proxyFor, type Environment } from '../../runtime/proxy-settings.ts';

const proxyOf = (url: string, env: Environment, own: readonly string[] = []): string | undefined =>
  proxyFor(new URL(url), env, () => own)?.host;

describe('the proxy for a URL', () => {
  it('follows its scheme, in either spelling and with or without http://', () => {
    const env = { https_proxy: 'secure:1', HTTP_PROXY: 'http://plain:2', http_proxy: 'other:3' };
    assert.equal(proxyOf('https://a.test', env), 'secure:1');
    assert.equal(proxyOf('http://a.test', env), 'plain:2');
    assert.equal(proxyOf('https://a.test', { HTTP_PROXY: 'plain:2', HTTPS_PROXY: '' }), undefined);
  });

  for (const [list, direct, proxied] of [
    ['a.test', ['a.test', 'x.A.test', 'a.test.'], ['aa.test', 'a.test.org']],
    ['.a.test, *.b.test', ['x.a.test', 'x.b.test'], ['xa.test']],
    ['a.test:8443,b.test:443', ['a.test:8443', 'b.test'], ['a.test']],
    ['10.0.0.0/8 fd00::/8', ['10.1.2.3', '[fd00::1]'], ['11.0.0.1', '[fe00::1]', '10.test']],
    [
      '10.0.0.1:5000,[fd00::1]:5000,fd00::2',
      ['10.0.0.1:5000', '[fd00::1]:5000', '[fd00::2]'],
      ['10.0.0.1'],
    ],
    ['0.1,,', [], ['10.0.0.2', 'a.test']],
    ['*', ['a.test'], []],
    ['', ['localhost', '127.0.0.2', '[::1]', '[fe80::1]', 'a.b.svc', 'a.b.svc.cluster.local'], []],
  ] as const) {
    it(`respects NO_PROXY=${list}`, () => {
      const env = { HTTPS_PROXY: 'proxy:1', no_proxy: list };
      const all = [...direct, ...proxied];
      assert.deepEqual(
        all.filter((host) => proxyOf(`https://${host}`, env) !== undefined),
        proxied,
      );
    });
  }

  it("is none for the cluster's addresses", () => {
    const env = { HTTP_PROXY: 'proxy:1' };
    assert.equal(proxyOf('http://10.96.0.7:9093', env, ['10.96.0.0/16']), undefined);
  });

  it('is refused, without its password, if it is no HTTP proxy', () => {
    assert.throws(() => proxyOf('https://a.test', { HTTPS_PROXY: 'socks5://u:secret@p:1' }), {
      code: 'invalid',
      message: /^HTTPS_PROXY is "socks5:\/\/p:1"/,
    });
  });
});
