// Generated sets of labels are given to the real Traefik, and to `replace_proxy`. Skein never answers 200 where it does not.

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer, request as requestHttp, type IncomingMessage, type Server } from 'node:http';
import { request as requestHttps } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createSeededRandom, type Random } from '../../runtime/index.ts';
import { prefixed, projectWith, TRAEFIK, USER } from '../cli/compose/proxy/projects.ts';
import { answerTo } from '../cli/compose/served-routes.ts';
import { fetchFromCondaForge } from '../clients/clients.ts';
import { somePorts } from '../some-ports.ts';
import { eventually } from '../until.ts';

type Labels = Readonly<Record<string, string>>;

const HOST = '127.0.0.1';
const SETS = 400;
const PATHS = ['/', '/admin', '/admin/users', '/administrator', '/api/admin'];

/** Further flags of the proxy. */
const STATIC_SETTINGS: readonly (readonly string[])[] = [
  [],
  ['--entrypoints.inner.asdefault=true'],
  ['--entrypoints.web.http.middlewares=everywhere@docker', '--entrypoints.secure.http.tls=true'],
];

const middlewaresFor = (port: number): readonly Labels[] => [
  { 'basicauth.users': USER },
  { 'digestauth.users': 'ann:realm:0123456789abcdef0123456789abcdef' },
  { 'ipallowlist.sourcerange': '10.0.0.0/8' },
  { 'forwardauth.address': `http://${HOST}:${port}/deny` },
  { 'redirectscheme.scheme': 'https' },
  { 'redirectregex.regex': '^https?://[^/]+/admin.*', 'redirectregex.replacement': '/' },
  { 'chain.middlewares': 'everywhere' },
  { 'chain.middlewares': 'undefined' },
  { 'plugin.guard.level': '1' },
  { 'headers.allowedhosts': 'other.test' },
  { 'headers.customrequestheaders.x-a': 'b' },
  { 'headers.framedeny': 'true' },
  { 'stripprefix.prefixes': '/api' },
  { 'addprefix.prefix': '/v1' },
  { compress: 'true' },
  { 'retry.attempts': '2' },
  { 'ratelimit.average': '1000' },
];

const CONDITIONS = [
  ...Array<string>(4).fill(''),
  ...'PathPrefix(`/admin`) Path(`/admin`) !PathPrefix(`/admin`) PathRegexp(`^/a`) Method(`POST`)'.split(
    ' ',
  ),
  ...'ClientIP(`10.0.0.0/8`) Header(`X-Key`,`a`) Query(`key`,`a`) Unknown(`a`)'.split(' '),
];

/** One or two routers of the host `NAME.test`. */
function generateLabels(random: Random, name: string, port: number): Labels {
  const pick = <T>(choices: readonly T[]): T => choices[random.integer(choices.length)]!;
  const rarely = (value: string): string => pick([value, ...Array<string>(9).fill('')]);
  const labels: Record<string, string> = {
    [`services.${name}.loadbalancer.server.port`]: String(port),
    'middlewares.everywhere.basicauth.users': USER,
  };
  const middleware = (id: string): string => {
    for (const [key, value] of Object.entries(pick(middlewaresFor(port))))
      labels[`middlewares.${id}.${key}`] = value;
    return pick([id, id, `${id}@docker`, `${id}@file`]);
  };
  for (const router of pick([[`${name}a`], [`${name}a`, `${name}b`]])) {
    const settings = {
      rule: [`Host(\`${name}.test\`)`, pick(CONDITIONS)].filter(Boolean).join(' && '),
      entrypoints: pick(['', '', 'web', 'secure', 'inner', 'web,inner', 'undefined']),
      tls: pick(['', '', 'true', 'false']),
      'tls.options': rarely('undefined'),
      priority: pick(['', '', '1', '500']),
      middlewares: pick([false, true]) ? middleware(router) : '',
      service: rarely(pick(['undefined', 'noop@internal'])),
      misspelt: pick([false, true]) ? rarely('true') : '',
    };
    for (const [key, value] of Object.entries(settings))
      if (value !== '') labels[`routers.${router}.${key}`] = value;
  }
  if (rarely('yes') !== '') labels[`services.${name}.middlewares`] = middleware(`${name}s`);
  return prefixed(labels) as Labels;
}

/** The calls of the Docker Engine API that Traefik makes, for running containers with these labels. */
const dockerApi = (containers: readonly Labels[]): Server =>
  createServer(({ url = '' }, response) => {
    response.setHeader('Api-Version', '1.44').setHeader('Content-Type', 'application/json');
    const path = url.replace(/^\/v[\d.]+|\?.*/g, '');
    if (path === '/events') return response.flushHeaders();
    const id = /^\/containers\/(\d+)\/json$/.exec(path)?.[1];
    const inspected = id && {
      Id: id,
      Name: `/container${id}`,
      State: { Running: true, Status: 'running' },
      HostConfig: { NetworkMode: 'default' },
      Config: { Labels: containers[Number(id)] },
      NetworkSettings: { Networks: { default: { IPAddress: HOST } } },
    };
    const listed = path === '/containers/json' && containers.map((_, at) => ({ Id: String(at) }));
    response.end(JSON.stringify(inspected || listed || { Version: '25.0.0', ApiVersion: '1.44' }));
  });

async function statusAt(port: number, isTls: boolean, host: string, path: string): Promise<number> {
  const options = { host: HOST, port, path, headers: { host }, agent: false };
  const request = isTls
    ? requestHttps({ ...options, servername: host, rejectUnauthorized: false })
    : requestHttp(options);
  const [response] = (await once(request.end(), 'response').catch(() => [])) as IncomingMessage[];
  return response?.resume().statusCode ?? 0;
}

describe('replace_proxy, compared with Traefik', () => {
  for (const [seed, flags] of STATIC_SETTINGS.entries()) {
    it(`opens no route that Traefik keeps closed, with the flags [${flags.join(' ')}]`, async () => {
      const program = join(await fetchFromCondaForge(['traefik=3.7']), 'traefik');
      const [web, secure, inner, port] = (await somePorts(4)) as [number, number, number, number];
      const random = createSeededRandom(seed);
      const sets = Array.from({ length: SETS }, (_, at) => generateLabels(random, `c${at}`, port));
      const ready = prefixed({
        'routers.ready.rule': 'Host(`ready.test`)',
        'routers.ready.entrypoints': 'inner',
        'services.ready.loadbalancer.server.port': String(port),
      }) as Labels;
      const directory = mkdtempSync(join(tmpdir(), 'traefik-'));
      const docker = dockerApi([...sets, ready]).listen(join(directory, 'docker.sock'));
      const backend = createServer(({ url }, response) =>
        response.writeHead(url === '/deny' ? 401 : 200).end(),
      ).listen(port, HOST);
      const traefik = spawn(
        program,
        [
          '--global.checknewversion=false',
          `--providers.docker.endpoint=unix://${directory}/docker.sock`,
          ...Object.entries({ web, secure, inner }).map(
            ([name, at]) => `--entrypoints.${name}.address=${HOST}:${at}`,
          ),
          ...flags,
        ],
        { cwd: directory, stdio: 'ignore' },
      );
      try {
        await eventually(
          () => statusAt(inner, false, 'ready.test', '/'),
          (status) => status === 200,
        );
        const leaks: object[] = [];
        let open = 0;
        for (const [at, labels] of sets.entries()) {
          const app = projectWith({
            traefik: { ...TRAEFIK, command: [...TRAEFIK.command, ...flags] },
            web: { image: 'web', labels },
          });
          for (const path of app.errors.length === 0 ? PATHS : []) {
            const answer = answerTo(app, `c${at}.test${path}`);
            if (!/^https? web:/.test(answer) || /password|from |30\d /.test(answer)) continue;
            const isTls = answer.startsWith('https');
            const status = await statusAt(isTls ? secure : web, isTls, `c${at}.test`, path);
            if (status === 200) open++;
            else leaks.push({ path, answer, status, labels });
          }
        }
        assert.equal(leaks.length, 0, leaks.map((one) => JSON.stringify(one)).join('\n'));
        assert.ok(open > SETS / 8, `only ${open} requests were served by both`);
      } finally {
        traefik.kill('SIGKILL');
        for (const server of [docker, backend]) server.close().closeAllConnections();
        rmSync(directory, { recursive: true });
      }
    });
  }
});
