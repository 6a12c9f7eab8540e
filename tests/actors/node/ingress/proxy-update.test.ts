// The updates sent to a running proxy when Ingresses change.

import assert from 'node:assert/strict';
import { proxyOptionsOf } from '../../../../actors/objects/ingress/nginx/zone-config.ts';
import type { HttpRoute } from '../../../../actors/objects/ingress/http-routes.ts';
import { siteOf, type ProxySite } from '../../../../actors/node/ingress/proxy-site.ts';
import { updateOf } from '../../../../actors/node/ingress/proxy-update.ts';

/** Each path of x.org routes to a Service, which has one pod. */
function siteWith(paths: Readonly<Record<string, string>>): ProxySite {
  const routes = Object.entries(paths).map(([path, service]): HttpRoute => ({
    owner: { kind: 'Ingress', namespace: 'default', name: 'one' },
    port: 80,
    host: 'x.org',
    path: { type: 'exact', path },
    backends: [{ namespace: 'default', service, port: 80, weight: 1 }],
    settings: {},
  }));
  const hosts = [{ port: 80, host: 'x.org', routes }];
  const nothing = { doors: [], streams: [], certificates: [], tlsHosts: [], problems: [] };
  const table = { ...nothing, options: proxyOptionsOf({}), hosts, fallback: undefined };
  return siteOf(table, () => [{ address: '10.0.0.1', port: 80, weight: 1 }]);
}

function commandsFrom(old: ProxySite, next: ProxySite): readonly string[] {
  const { commands } = updateOf(updateOf(undefined, old).next, next);
  return (commands ?? assert.fail('it loads everything')).map(({ text }) => text);
}

describe('the commands for a running proxy', () => {
  it('quote a path as one argument, whatever is in it', () => {
    const [few, more] = [siteWith({ '/a': 'a' }), siteWith({ '/a': 'a', '/a;b\\c': 'a' })];
    assert.deepEqual(commandsFrom(more, few), ['del map exact.map 80:x.org/a\\;b\\\\c/']);
    assert.deepEqual(commandsFrom(few, more), [
      'add map exact.map 80:x.org/a\\;b\\\\c/ default_a_80',
    ]);
  });

  it('give way to a reload if release 0.2.0 started the proxy, which counts no latencies', () => {
    const site = siteWith({ '/': 'a' });
    const old = {
      ...site,
      sections: site.sections.map(({ name, lines, serverOptions, servers }) => ({
        name,
        lines,
        serverOptions,
        servers,
      })),
    };
    assert.equal(updateOf(updateOf(undefined, old).next, site).commands, undefined);
    assert.deepEqual(commandsFrom(site, site), []);
  });

  it('disable servers once no path routes to them', () => {
    const commands = commandsFrom(
      siteWith({ '/': 'a', '/b': 'b' }),
      siteWith({ '/': 'b', '/b': 'b' }),
    );
    assert.deepEqual(commands, [
      'set map exact.map 80:x.org// default_b_80',
      'set server default_a_80/s1 state maint',
    ]);
  });
});
