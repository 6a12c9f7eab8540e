// Compose projects side by side on real machines: replaced and passed-through proxies, isolation, jobs, and commands.

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { eventually } from '../until.ts';
import { MACHINES, prepareComposeSite, runOnLaptop, writeOnLaptop } from './compose-site.ts';
import { useSite } from './site-fixture.ts';
import { addressOf } from './site.ts';

const USER = `ann:{SHA}${createHash('sha1').update('secret').digest('base64')}`;

/** Answers with the port and the path that it was asked for. */
const ECHO = `daemon off; pid /tmp/nginx.pid; error_log stderr; user nobody nogroup; events {}
http { access_log off; server { listen 80; listen 81; return 200 "$server_port $request_uri $http_x_team"; } }`;

const OWN_PROXY = `daemon off; pid /tmp/nginx.pid; error_log stderr; user nobody nogroup; events {}
http { access_log off; resolver 127.0.0.11;
  server { listen 8080; listen 8443 ssl; ssl_certificate /own/own.crt; ssl_certificate_key /own/own.key;
    set $to app; location / { proxy_pass http://$to/$scheme; } } }`;

const ECHO_SERVICE = `image: nginx
    volumes: ['../echo.conf:/etc/nginx/nginx.conf:ro']`;

const router = (name: string, rule: string, middlewares: string): string =>
  [`rule=${rule}`, 'tls=true', `middlewares=${middlewares}`]
    .map((label) => `      - traefik.http.routers.${name}.${label}`)
    .join('\n');

const LABELLED = `services:
  traefik:
    image: traefik:v3
    command: [--providers.docker, '--entrypoints.secure.address=:443']
    ports: ['443:443']
    volumes: ['/var/run/docker.sock:/var/run/docker.sock:ro']
  web:
    ${ECHO_SERVICE}
    labels:
${router('web', 'Host(`a.test`) || Host(`www.a.test`)', 'www,headers')}
${router('admin', 'Host(`a.test`) && (PathPrefix(`/admin`) || Path(`/x`))', 'password')}
${router('api', 'Host(`a.test`) && PathPrefix(`/api/version/one`)', 'strip')}
${router('staff', 'Host(`a.test`) && PathPrefix(`/staff/with/login`)', 'login')}
${router('office', 'Host(`office.test`)', 'office')}
      - traefik.http.services.web.loadbalancer.server.port=81
      - traefik.http.middlewares.www.redirectregex.regex=^https://www[.](.+)
      - traefik.http.middlewares.www.redirectregex.replacement=https://$\${1}
      - traefik.http.middlewares.headers.headers.framedeny=true
      - traefik.http.middlewares.headers.headers.customrequestheaders.X-Team=blue
      - traefik.http.middlewares.password.basicauth.users=${USER}
      - traefik.http.middlewares.strip.stripprefix.prefixes=/api/version/one
      - traefik.http.middlewares.login.forwardauth.address=http://sso
      - traefik.http.middlewares.office.ipallowlist.sourcerange=198.51.100.0/24
`;

const OWN = `services:
  proxy:
    image: nginx
    ports: ['80:8080', '443:8443']
    volumes: ['./nginx.conf:/etc/nginx/nginx.conf:ro', './own:/own:ro']
  app:
    ${ECHO_SERVICE}
`;

const TOOLS = `x-skein: { isolate: true }
services:
  web:
    ${ECHO_SERVICE}
    x-skein: { host: tools.test, port: 80, password: 'bob:pass word', max_body: 1k, redirect: { old.test: tools.test } }
  shell:
    build: .
    init: true
    command: sleep 9999
    volumes: ['notes:/notes']
    depends_on: [web]
  guest: { image: 'busybox:uclibc', user: '7', command: sh -c 'echo mine > /tmp/own; exec sleep 9999', stop_grace_period: 1s }
jobs:
  tick:
    image: busybox:uclibc
    command: sh -c 'wget -qO- web/tick >> /notes/ticks'
    volumes: ['notes:/notes']
    triggers: { schedule: ['* * * * *'] }
volumes: { notes: {} }
`;

const GUESSED = `services:
  worker: { image: 'busybox:uclibc', init: true, restart: 'no', command: 'sleep \${SECONDS_OF_WORK:-9999}' }
  debugger: { image: 'busybox:uclibc', init: true, restart: always, command: 'sleep \${SECONDS_OF_WORK:-9999}', ports: ['9229:9229'] }
  setup: { image: 'busybox:uclibc', command: 'true', expose: [80] }
`;

describe('Compose projects side by side', function () {
  const site = useSite(this, MACHINES);
  const inProject = (name: string, script: string): Promise<string> =>
    runOnLaptop(site(), `cd ${name}; ${script}`);
  const failure = (name: string, script: string): Promise<string> =>
    inProject(name, `if ${script}; then exit 1; fi`);

  /** Waits until the body, the status and the target of a redirect are these. */
  async function expectAnswer(url: string, expected: RegExp, flags = ''): Promise<void> {
    const curl = `curl -sk -m 5 --connect-to ::${addressOf(1)}: -w ' %{http_code} %{redirect_url}' ${flags} '${url}' || true`;
    await eventually(
      () => runOnLaptop(site(), curl),
      (answer) => expected.test(answer),
    );
  }

  before(async () => {
    await prepareComposeSite(site());
    const invitation = await site()
      .machine('m1')
      .run(
        'skein annotate ingressclass skein acme.skein.dev/server-; skein user invite dev --role admin',
      );
    writeOnLaptop(site(), {
      'echo.conf': ECHO,
      'labelled/compose.yaml': LABELLED,
      'own/compose.yaml': OWN,
      'own/nginx.conf': OWN_PROXY,
      'tools/compose.yaml': TOOLS,
      'tools/Dockerfile': 'FROM docker.io/library/busybox:uclibc\nARG WORD=one\nENV WORD=$WORD\n',
      'guessed/compose.yaml': GUESSED,
    });
    await runOnLaptop(site(), `skein login '${invitation.match(/^https:\S+$/gm)!.at(-1)}'`);
  });

  it("serve Traefik's routes after the edit that the refusal names, each with its protection", async () => {
    const [, line] = /add `(x-skein: .*?)` at the top level/.exec(
      await failure('labelled', 'skein deploy'),
    )!;
    const output = await inProject('labelled', `echo '${line}' >> compose.yaml; skein deploy`);
    assert.match(output, /^omit +traefik: /m);
    assert.match(output, /https:..a.test.staff.with.login, which is not served/);
    await expectAnswer('https://a.test/p?q', /x-frame-options: DENY.*81 \/p\?q blue 200/is, '-i');
    await expectAnswer('https://www.a.test/p?q', / 302 https:..a.test.p\?q$/);
    for (const path of ['/admin', '/admin.php', '/x'])
      await expectAnswer(`https://a.test${path}`, / 401 $/);
    await expectAnswer('https://a.test/admin/a', /^81 .admin.a +200/, '-u ann:secret');
    await expectAnswer('https://a.test/api/version/one/b?c', /^81 .b\?c +200/);
    for (const url of ['a.test/staff/with/login', 'office.test/'])
      await expectAnswer(`https://${url}`, / 403 $/);
    assert.match(await inProject('labelled', 'skein deploy'), /^no changes/m);
  });

  it('pass the connections of a proxy with its own certificate through', async () => {
    await inProject(
      'own',
      'mkdir own; openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=own.test -keyout own/own.key -out own/own.crt',
    );
    const [, line = ''] = /give proxy `(x-skein: .*?)`/.exec(await failure('own', 'skein deploy'))!;
    await inProject(
      'own',
      `sed -i '2a\\    ${line.replace('NAME', 'own.test')}' compose.yaml; skein deploy`,
    );
    await expectAnswer(
      'https://own.test/',
      /^80 .https +200/,
      '--no-insecure --cacert own/own/own.crt',
    );
    await expectAnswer('http://own.test/.well-known/acme-challenge/x', /^80 .http +200/);
    await expectAnswer('https://a.test/', /^81 \/ blue 200/);
  });

  it('run a command before the first deployment, with a folder of the laptop', async () => {
    const script = `mkdir out; echo in > out/given; skein compose run --rm -T -v ./out:/out shell sh -c 'wget -qO- web/$(cat /out/given) > /out/made; echo $WORD' 2>/dev/null; cat out/made`;
    assert.match(await inProject('tools', script), /^one\n80 .in/);
    const rebuilt = `skein compose build --build-arg WORD=two >&2; skein compose run -T shell sh -c 'echo "is $WORD"'`;
    assert.match(await inProject('tools', rebuilt), /^is two$/m);
    const deployed = `skein compose up >&2; skein compose exec -T shell sh -c 'echo "is $WORD"'`;
    assert.match(await inProject('tools', deployed), /^is two$/m);
  });

  it('take the options of a host', async () => {
    const { services } = JSON.parse(await inProject('tools', 'skein deploy -o json 2>/dev/null'));
    assert.deepEqual(services[0].urls, ['https://tools.test', 'https://old.test']);
    await expectAnswer('https://tools.test/', / 401 $/);
    await expectAnswer('https://tools.test/', / 200 $/, "-u 'bob:pass word'");
    await expectAnswer(
      'https://tools.test/',
      / 413 $/,
      `-u 'bob:pass word' -d ${'x'.repeat(2_000)}`,
    );
    await expectAnswer('https://old.test/a', / 301 https:..tools.test.a$/);
  });

  it('are isolated in both directions, and reach the outside', async () => {
    const fetch = (service: string, url: string): string =>
      `skein compose exec -T ${service} timeout 3 wget -qO- ${url}`;
    await failure('own', fetch('app', 'web.labelled'));
    await failure('own', fetch('app', 'web.tools'));
    await failure('tools', fetch('shell', 'web.labelled'));
    await inProject(
      'tools',
      `${fetch('shell', 'web')}; skein compose exec -T shell nc -w 3 ${addressOf(0)} 80 </dev/null`,
    );
  });

  it('copy files, and run commands as another user', async () => {
    const script = `mkdir -p tree/a back; echo x > tree/a/b; skein compose cp tree shell:/tmp; skein compose cp tree/. shell:/notes
      skein compose cp shell:/tmp/tree back; skein compose cp shell:/notes/a/b back/c; cat back/tree/a/b back/c
      skein compose exec -T -u 7:8 -w /notes -e A=1 shell sh -c 'echo $(id -u) $(id -g) $PWD $A'
      skein compose exec -d shell sleep 777; skein compose exec -T shell sh -c 'cat /proc/*/cmdline | grep -q 77[7]'
      skein compose ps --format json shell`;
    assert.match(
      await inProject('tools', script),
      /^x\nx\n7 8 .notes 1\n\{.*"Service":"shell".*"State":"running"/,
    );
  });

  it('run commands as root in a container of another user, after the step in the refusal', async () => {
    const refusal = await failure('tools', 'skein compose exec -T -u root guest true');
    await inProject('tools', /skein label namespace .*=privileged/.exec(refusal)![0]);
    const script = `for user in root 9; do skein compose exec -T -u $user guest sh -c 'echo $(id -u) $(cat /tmp/own)'; done`;
    assert.equal(await inProject('tools', script), '0 mine\n9 mine\n');
  });

  it('run a job by hand and on its schedule', async () => {
    await inProject('tools', 'skein compose run tick');
    await eventually(
      () => inProject('tools', 'skein compose exec -T shell cat /notes/ticks'),
      (text) => text.split('tick').length > 2,
    );
    await inProject('tools', 'skein compose down -v');
  });

  it('are not failed by a guess, which the next change corrects', async () => {
    const first = await inProject('guessed', 'skein deploy --timeout 15s');
    assert.match(first, /worker has not exited.*debugger runs, but has not opened port 9229/s);
    assert.match(first, /^worker +running\ndebugger +0.1 ready .*\nsetup +completed/m);
    assert.match(await inProject('guessed', 'timeout 60 skein deploy'), /^worker +running/m);
    assert.match(
      await inProject('guessed', 'SECONDS_OF_WORK=9998 skein deploy'),
      /^worker +1.1 ready\ndebugger +1.1 ready/m,
    );
  });
});
