// The ingress takes over the job of a project's proxy.

import assert from 'node:assert/strict';
import { answerTo } from '../served-routes.ts';
import { projectWith, SOCKET, TRAEFIK, USER, web } from './projects.ts';

describe('a proxy that needs the Docker socket', () => {
  const services = {
    proxy: TRAEFIK,
    updates: { image: 'containrrr/watchtower', volumes: [SOCKET] },
    web: {
      ...web({ 'routers.web.middlewares': 'in', 'middlewares.in.basicauth.users': USER }),
      depends_on: ['proxy'],
    },
  };

  it('is refused with the line that replaces it, and with the routes that result', () => {
    const { errors } = projectWith(services, {}, false);
    assert.equal(errors.length, 1, errors.join('\n'));
    assert.match(
      errors[0]!,
      /^compose.yaml:\d+: services.proxy .* `x-skein: \{ replace_proxy: true \}` .* https:..a.test \(password\) → web\.$/,
    );
  });

  it('is then left out with its companions and its volume', () => {
    const app = projectWith(services);
    assert.deepEqual([app.errors, app.warnings, app.claims], [[], [], []]);
    assert.deepEqual(
      [app.services.map(({ key }) => key), Object.keys(app.leftOut!)],
      [['web'], ['proxy', 'updates']],
    );
    assert.equal(answerTo(app, 'a.test/'), 'https web:80 password');
    assert.doesNotMatch(JSON.stringify(app.services[0]!.workload), /SHA/);
  });

  it('keeps its password from being dropped by a host, or bypassed by a port', () => {
    const withHost = { web: { ...services.web, depends_on: [], 'x-skein': { host: 'a.test' } } };
    assert.match(
      projectWith(withHost, {}, false).errors.join(),
      /x-skein.host serves web without the protection/,
    );
    assert.match(
      projectWith({ ...services, web: { ...services.web, ports: ['8080:80'] } }).errors.join(),
      /ports\[0\] would bypass the password/,
    );
  });
});
