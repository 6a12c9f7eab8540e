// The ingress takes over the routes of a project's proxy, and never serves one without its protection.

import assert from 'node:assert/strict';
import fc from 'fast-check';
import type { Application, LocalContent } from '../../../cli/compose/translate/context.ts';
import { answerTo } from './served-routes.ts';
import { file, translate } from './translation.ts';

const SOCKET = '/var/run/docker.sock:/var/run/docker.sock:ro';
const USER = 'admin:{SHA}w0mcJylzCn+AfvuGdqkty2+KP48=';
const PORTS = ['80:80', '443:443', '127.0.0.1:8081:8081'];
const TRAEFIK = {
  image: 'traefik:v3',
  command: [
    '--providers.docker',
    '--entryPoints.web.address=:80',
    '--entryPoints.secure.address=:443',
    '--entryPoints.inner.address=:8081',
  ],
  ports: PORTS,
  volumes: [SOCKET, 'certificates:/acme'],
};

type Contents = Readonly<Record<string, LocalContent>>;

const projectWith = (services: object, contents: Contents = {}, isReplaced = true): Application =>
  translate(
    JSON.stringify(
      {
        services,
        volumes: { certificates: {} },
        ...(isReplaced && { 'x-skein': { replace_proxy: true } }),
      },
      undefined,
      1,
    ),
    contents,
  );

const prefixed = (labels: Readonly<Record<string, string>>): object =>
  Object.fromEntries(Object.entries(labels).map(([key, value]) => [`traefik.http.${key}`, value]));

const web = (labels: Readonly<Record<string, string>>): object => ({
  image: 'web',
  expose: [80],
  labels: prefixed({ 'routers.web.rule': 'Host(`a.test`)', 'routers.web.tls': 'true', ...labels }),
});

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

describe("Traefik's labels", () => {
  const admin = (
    middleware: Readonly<Record<string, string>>,
    rule = 'PathPrefix(`/admin`)',
  ): Record<string, string> => ({
    'routers.admin.rule': `Host(\`a.test\`) && ${rule}`,
    'routers.admin.tls': 'true',
    'routers.admin.middlewares': 'm@docker',
    ...Object.fromEntries(
      Object.entries(middleware).map(([key, value]) => [`middlewares.m.${key}`, value]),
    ),
  });
  const OPEN = 'https web:80';
  const TABLE: readonly (readonly [
    string,
    Readonly<Record<string, string>>,
    Readonly<Record<string, string>>,
  ])[] = [
    [
      'a port',
      { 'services.x.loadbalancer.server.port': '8080' },
      { 'a.test/': 'https web:8080', 'b.test/': 'not found' },
    ],
    [
      'several hosts',
      { 'routers.web.rule': 'Host(`a.test`) || Host("B.test", `c.test`)' },
      { 'b.test/': OPEN, 'c.test/x': OPEN },
    ],
    [
      'a redirect to HTTPS',
      {
        'routers.plain.rule': 'Host(`a.test`)',
        'routers.plain.entrypoints': 'web',
        'routers.plain.middlewares': 'up',
        'middlewares.up.redirectscheme.scheme': 'https',
      },
      { 'a.test/': OPEN },
    ],
    [
      'plain HTTP',
      { 'routers.web.tls': 'false', 'routers.web.entrypoints': 'web' },
      { 'a.test/': 'http web:80' },
    ],
    ['a private entry point', { 'routers.web.entrypoints': 'inner' }, { 'a.test/': 'not found' }],
    [
      'a password for a prefix',
      admin({ 'basicauth.users': USER }),
      { 'a.test/admin.php': `${OPEN} password`, 'a.test/': OPEN },
    ],
    [
      'an allow list',
      admin({ 'IPAllowList.sourceRange': '10.0.0.0/8, 192.0.2.1' }),
      { 'a.test/admin/': `${OPEN} from 10.0.0.0/8,192.0.2.1` },
    ],
    [
      'a chain',
      {
        ...admin({ 'chain.middlewares': 'x,y' }),
        'middlewares.x.compress': 'true',
        'middlewares.y.basicauth.users': USER,
      },
      { 'a.test/admin': `${OPEN} password` },
    ],
    [
      'a stripped prefix',
      admin({ 'stripprefix.prefixes': '/admin' }),
      { 'a.test/admin/x': `${OPEN} rewrite /$1` },
    ],
    [
      'limits',
      {
        ...admin({ 'chain.middlewares': 'x,y' }),
        'middlewares.x.ratelimit.average': '2',
        'middlewares.y.buffering.maxRequestBodyBytes': '99',
      },
      { 'a.test/admin': `${OPEN} body 99 rpm 120` },
    ],
    [
      'a redirect of www',
      {
        'routers.web.rule': 'Host(`a.test`) || Host(`www.a.test`)',
        'routers.web.middlewares': 'w',
        'middlewares.w.redirectregex.regex': String.raw`^https?://www\.(.+)`,
        'middlewares.w.redirectregex.replacement': 'https://$${1}',
        'middlewares.w.redirectregex.permanent': 'true',
      },
      { 'www.a.test/x': `${OPEN} 301 https://a.test$request_uri`, 'a.test/': OPEN },
    ],
    [
      'a redirect of single paths',
      {
        'routers.web.middlewares': 'w',
        'middlewares.w.redirectregex.regex': 'https://(.*)/.well-known/(?:card|cal)dav',
        'middlewares.w.redirectregex.replacement': 'https://$${1}/dav',
      },
      { 'a.test/.well-known/caldav': `${OPEN} 302 https://a.test/dav`, 'a.test/': OPEN },
    ],
    [
      'a login at another server',
      admin({ 'forwardauth.address': 'http://sso' }),
      { 'a.test/admin': 'refused', 'a.test/': OPEN },
    ],
    ['a plugin', admin({ 'plugin.geoblock.countries': 'FR' }), { 'a.test/admin': 'refused' }],
    ['an undefined middleware', admin({}), { 'a.test/admin': 'refused' }],
    [
      'a hash that is too costly',
      admin({ 'basicauth.users': `a:$$2y$$14$$${'a'.repeat(53)}` }),
      { 'a.test/admin': 'refused' },
    ],
    [
      'a password for a pattern',
      admin({ 'basicauth.users': USER }, 'PathRegexp(`^/a.*n`)'),
      { 'a.test/admin': 'refused' },
    ],
    ['client certificates', { 'routers.web.tls.options': 'mutual@file' }, { 'a.test/': 'refused' }],
    [
      "the proxy's dashboard",
      { ...admin({ 'basicauth.users': USER }), 'routers.admin.service': 'api@internal' },
      { 'a.test/admin': 'refused' },
    ],
  ];

  for (const [name, labels, answers] of TABLE) {
    it(`become routes: ${name}`, () => {
      const app = projectWith({ proxy: TRAEFIK, web: web(labels) });
      assert.deepEqual(app.errors, []);
      assert.deepEqual(
        Object.fromEntries(Object.keys(answers).map((url) => [url, answerTo(app, url)])),
        answers,
      );
      const isLimited =
        Object.values(answers).includes('refused') || name === 'a private entry point';
      assert.equal(
        /^compose.yaml:\d+: .* not served/m.test(app.warnings.join('\n')),
        isLimited,
        app.warnings.join('\n'),
      );
    });
  }

  it("get the middlewares of an entry point, from the proxy's files", () => {
    const proxy = {
      ...TRAEFIK,
      command: [],
      volumes: [SOCKET, './t.yml:/etc/traefik/traefik.yml', './d.toml:/d.toml'],
    };
    const settings = file(
      't.yml',
      `entryPoints: { secure: { address: ':443', http: { middlewares: [in@file] } } }\nproviders: { docker: {}, file: { filename: /d.toml } }`,
    );
    const dynamic = file('d.toml', `[http.middlewares.in.basicAuth]\nusers = ["${USER}"]`);
    assert.equal(
      answerTo(
        projectWith({ proxy, web: web({}) }, { 't.yml': settings, 'd.toml': dynamic }),
        'a.test/',
      ),
      'https web:80 password',
    );
    assert.equal(
      answerTo(projectWith({ proxy, web: web({}) }, { 't.yml': settings }), 'a.test/'),
      'refused',
    );
  });

  it("are refused if the proxy's settings are in its image", () => {
    const proxy = { ...TRAEFIK, command: [], build: 'proxy' };
    assert.equal(answerTo(projectWith({ proxy, web: web({}) }), 'a.test/'), 'refused');
  });

  it("work without a proxy in the project, with a warning about that one's settings", () => {
    const app = projectWith({ web: web({ 'routers.web.tls': 'false' }) });
    assert.equal(answerTo(app, 'a.test/'), 'http web:80');
    assert.match(app.warnings.join(), /cannot see the proxy's own configuration/);
  });

  it('expose no service that the proxy does not', () => {
    const proxy = {
      ...TRAEFIK,
      command: [...TRAEFIK.command, '--providers.docker.exposedByDefault=false'],
    };
    assert.equal(answerTo(projectWith({ proxy, web: web({}) }), 'a.test/'), 'not found');
  });

  it('warn of a password that an open router with a longer rule hides', () => {
    const warningsWith = (more: Record<string, string>): string => {
      const labels = prefixed({
        'routers.web.rule': 'Host(`blog.test`) || Host(`www.blog.test`)',
        'routers.admin.rule': 'Host(`blog.test`) && PathPrefix(`/admin`)',
        'routers.admin.middlewares': 'auth',
        'middlewares.auth.basicauth.users': USER,
        ...more,
      });
      return projectWith({
        proxy: TRAEFIK,
        web: { image: 'web', expose: [80], labels },
      }).warnings.join();
    };
    assert.match(warningsWith({}), /does not protect http:..blog.test.admin.*higher priority/);
    assert.equal(warningsWith({ 'routers.admin.priority': '100' }), '');
  });

  it('never leave a request open that Traefik would protect, whatever the routers are', () => {
    const paths = ['/', '/a', '/a/', '/ab', '/a/b', '/a.b', '/a/b/c'];
    const router = fc.record({
      matcher: fc.constantFrom('PathPrefix', 'Path'),
      path: fc.constantFrom(...paths),
      priority: fc.nat(3),
      middleware: fc.constantFrom('', 'strip', 'password', 'plugin'),
      isPostOnly: fc.boolean(),
    });
    const check = (
      routers: readonly (typeof router extends fc.Arbitrary<infer R> ? R : never)[],
    ): void => {
      const ruleOf = ({ matcher, path, isPostOnly }: (typeof routers)[number]): string =>
        `Host(\`a.test\`) && ${matcher}(\`${path}\`)${isPostOnly ? ' && Method(`POST`)' : ''}`;
      const labels = routers.flatMap((one, index) => [
        [`routers.r${index}.rule`, ruleOf(one)],
        [`routers.r${index}.priority`, String(one.priority)],
        [`routers.r${index}.middlewares`, one.middleware && `${one.middleware}${index}`],
        [`middlewares.strip${index}.stripprefix.prefixes`, one.path],
        [`middlewares.password${index}.basicauth.users`, USER],
        [`middlewares.plugin${index}.plugin.x.y`, 'z'],
      ]);
      const app = projectWith({
        proxy: TRAEFIK,
        web: { image: 'web', expose: [80], labels: prefixed(Object.fromEntries(labels)) },
      });
      const rankOf = (one: (typeof routers)[number]): number => one.priority || ruleOf(one).length;
      for (const path of [...paths, '/a/x', '/x']) {
        const matching = routers.filter((one) =>
          one.matcher === 'Path' ? path === one.path : path.startsWith(one.path),
        );
        // Traefik does not say which of two equal routers it takes.
        const first = matching.filter((one) =>
          matching.every((other) => rankOf(other) <= rankOf(one)),
        );
        if (first.some(({ middleware }) => middleware === '' || middleware === 'strip')) continue;
        assert.match(answerTo(app, `a.test${path}`), /password|refused|not found/, path);
      }
    };
    fc.assert(fc.property(fc.array(router, { minLength: 1, maxLength: 4 }), check), {
      numRuns: 150,
    });
  });
});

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
});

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
