// The ingress serves the routes of caddy-docker-proxy, and never one without its protection.

import assert from 'node:assert/strict';
import { answerTo } from '../served-routes.ts';
import { PORTS, projectWith, SOCKET } from './projects.ts';

describe('the labels for caddy-docker-proxy', () => {
  const proxy = { image: 'lucaslorentz/caddy-docker-proxy:ci', ports: PORTS, volumes: [SOCKET] };
  const site = { caddy: 'a.test', 'caddy.reverse_proxy': '{{upstreams 3000}}' };
  const TABLE: readonly (readonly [object, string, string])[] = [
    [{}, 'a.test/', 'https web:3000'],
    [{ caddy: 'http://a.test, http://b.test' }, 'b.test/', 'http web:3000'],
    [
      { 'caddy.basic_auth.admin': `$$2a$$10$$${'a'.repeat(53)}` },
      'a.test/',
      'https web:3000 password',
    ],
    [{ 'caddy.basic_auth.admin': `$$2a$$14$$${'a'.repeat(53)}` }, 'a.test/', 'refused'],
    [
      { 'caddy.@out.not': 'remote_ip 10.0.0.0/8', 'caddy.respond': '@out 403' },
      'a.test/',
      'https web:3000 from 10.0.0.0/8',
    ],
    [
      { 'caddy.handle_path': '/api/*', 'caddy.handle_path.0_reverse_proxy': '{{upstreams 81}}' },
      'a.test/api/x',
      'https web:81 rewrite /$1',
    ],
    [
      { caddy_1: 'www.a.test', 'caddy_1.redir': 'https://a.test{uri} permanent' },
      'www.a.test/',
      'https web:3000 301 https://a.test$request_uri',
    ],
    [{ 'caddy.reverse_proxy': '{{upstreams h2c 50051}}' }, 'a.test/', 'https web:50051 GRPC'],
    [
      {
        'caddy.reverse_proxy.transport': 'http',
        'caddy.reverse_proxy.transport.tls_insecure_skip_verify': '',
      },
      'a.test/',
      'https web:3000 HTTPS',
    ],
    [{ 'caddy.reverse_proxy.transport': 'fastcgi' }, 'a.test/', 'refused'],
    [{ 'caddy.reverse_proxy.lb_policy': 'cookie' }, 'a.test/', 'https web:3000 sticky'],
    [
      {
        caddy_1: 'a.test/admin*',
        'caddy_1.forward_auth': 'sso:9091',
        'caddy_1.reverse_proxy': '{{upstreams 3000}}',
      },
      'a.test/admin',
      'refused',
    ],
    [{ 'caddy.forward_auth': 'sso:9091' }, 'a.test/', 'refused'],
    [{ 'caddy.import': 'secure' }, 'a.test/', 'refused'],
    [
      { 'caddy.route': '/admin*', 'caddy.route.basicauth.a': `$$2a$$10$$${'a'.repeat(53)}` },
      'a.test/admin',
      'refused',
    ],
  ];

  for (const [labels, url, answer] of TABLE) {
    it(`become routes: ${Object.keys(labels).join()} ${answer}`, () => {
      const app = projectWith({ proxy, web: { image: 'web', labels: { ...site, ...labels } } });
      assert.deepEqual([app.errors, answerTo(app, url)], [[], answer]);
    });
  }
});
