// The ingress serves the routes of nginx-proxy, and never one without its protection.

import assert from 'node:assert/strict';
import type { Application, LocalContent } from '../../../../cli/compose/translate/context.ts';
import { answerTo } from '../served-routes.ts';
import { file } from '../translation.ts';
import { PORTS, projectWith, SOCKET, USER, type Contents } from './projects.ts';

describe("nginx-proxy's variables", () => {
  const proxy = {
    image: 'nginxproxy/nginx-proxy',
    ports: PORTS,
    volumes: [
      '/var/run/docker.sock:/tmp/docker.sock:ro',
      './passwords:/etc/nginx/htpasswd',
      './hosts:/etc/nginx/vhost.d',
    ],
  };
  const acme = { image: 'nginxproxy/acme-companion', volumes: [SOCKET], volumes_from: ['proxy'] };
  const answerWith = (environment: object, contents: Contents = {}, url = 'a.test/'): string => {
    const app = projectWith(
      {
        proxy,
        acme,
        web: {
          image: 'web',
          environment: {
            VIRTUAL_HOST: 'a.test,b.test',
            VIRTUAL_PORT: 3000,
            LETSENCRYPT_HOST: 'a.test',
            ...environment,
          },
        },
      },
      contents,
    );
    assert.deepEqual(app.errors, []);
    return answerTo(app, url);
  };
  const folder = (name: string, text: string): LocalContent =>
    ({ ...file(name, text), type: 'directory' }) as LocalContent;

  it('become routes', () => {
    assert.equal(answerWith({}), 'https web:3000');
    assert.equal(
      answerWith({ HTTPS_METHOD: 'nohttps', VIRTUAL_PROTO: 'https' }),
      'http web:3000 HTTPS',
    );
    assert.equal(
      answerWith({ VIRTUAL_PATH: '/api/', VIRTUAL_DEST: '/' }, {}, 'b.test/api/x'),
      'https web:3000 rewrite /$1',
    );
    assert.match(answerWith({ NETWORK_ACCESS: 'internal' }), / from .*10.0.0.0/);
  });

  it("get the passwords in the proxy's files, and are refused for its other restrictions", () => {
    const passwords = { passwords: folder('a.test', `${USER}\n`) };
    assert.deepEqual(
      [answerWith({}, passwords), answerWith({}, passwords, 'b.test/')],
      ['https web:3000 password', 'https web:3000'],
    );
    assert.equal(
      answerWith({}, { hosts: folder('a.test_location', 'allow 10.0.0.0/8;\ndeny all;') }),
      'refused',
    );
    assert.equal(
      answerWith({}, { hosts: folder('a.test', 'client_max_body_size 1g; # deny') }),
      'https web:3000',
    );
  });

  const withFile = (target: string, text: string): Application =>
    projectWith(
      {
        proxy: { ...proxy, volumes: [...proxy.volumes, `./own:${target}`] },
        web: {
          image: 'web',
          environment: { VIRTUAL_HOST: 'a.test', VIRTUAL_PORT: 80, NETWORK_ACCESS: 'internal' },
        },
      },
      { own: file('own', text) },
    );

  for (const target of [
    '/etc/nginx/network_internal.conf',
    '/etc/nginx/proxy.conf',
    '/etc/nginx/nginx.conf',
    '/app/nginx.tmpl',
  ])
    it(`are refused for a restriction in ${target}`, () => {
      assert.equal(
        answerTo(withFile(target, 'allow 10.1.0.0/16; deny all;'), 'a.test/'),
        'refused',
      );
    });

  it('warn of directives that are left out', () => {
    assert.match(
      withFile('/etc/nginx/conf.d/own.conf', 'proxy_read_timeout 1h;').warnings.join(),
      /served without the nginx directives in .etc.nginx.conf.d.own.conf/,
    );
  });

  it('publish no site that the proxy serves on a private port', () => {
    assert.equal(answerWith({ EXTERNAL_HTTPS_PORT: 8081 }), 'refused');
  });
});
