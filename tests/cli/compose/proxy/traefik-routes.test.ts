// The ingress serves the routes of Traefik, and never one without its protection.

import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { answerTo } from '../served-routes.ts';
import { file } from '../translation.ts';
import { prefixed, projectWith, SOCKET, TRAEFIK, USER, web } from './projects.ts';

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
    [
      'several client addresses',
      { 'routers.web.rule': 'Host(`a.test`) && (ClientIP(`10.0.0.0/8`) || ClientIP(`192.0.2.1`))' },
      { 'a.test/': `${OPEN} from 10.0.0.0/8,192.0.2.1` },
    ],
    [
      'HTTP/2 and sticky sessions',
      {
        'services.x.loadbalancer.server.scheme': 'h2c',
        'services.x.loadbalancer.sticky.cookie.name': 's',
      },
      { 'a.test/': `${OPEN} sticky GRPC` },
    ],
    [
      'a blocked method',
      {
        ...admin({ compress: 'true' }, 'PathPrefix(`/admin`) && Method(`GET`)'),
        'routers.admin.service': 'noop@internal',
      },
      { 'a.test/admin': 'refused' },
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
        /^\[not-served\] compose.yaml:\d+: .* not served/m.test(app.warnings.join('\n')),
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

  it('warn of each setting that is left out', () => {
    const warningsOf = (labels: Readonly<Record<string, string>>, ...flags: string[]): string =>
      projectWith({
        proxy: { ...TRAEFIK, command: [...TRAEFIK.command, ...flags] },
        web: web(labels),
        other: { image: 'web' },
      }).warnings.join();
    assert.equal(warningsOf({ 'services.x.loadbalancer.passhostheader': 'true' }), '');
    assert.match(
      warningsOf({ 'services.x.loadbalancer.passhostheader': 'false' }),
      /without its load balancer's passhostheader/,
    );
    assert.match(
      warningsOf({}, '--providers.docker.defaultRule=Host(`{{ .Name }}.test`)'),
      /services.other is not served/,
    );
    assert.match(
      warningsOf(admin({ compress: 'true' }, 'ClientIP(`10.0.0.0/8`)')),
      /refuses other addresses at https:..a.test/,
    );
  });

  it('never leave a request open that Traefik would protect, whatever the routers are', async () => {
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
    await fc.assert(fc.property(fc.array(router, { minLength: 1, maxLength: 4 }), check), {
      numRuns: 150,
    });
  });
});
