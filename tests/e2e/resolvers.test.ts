// DNS resolution from programs in pods, modelled on Kubernetes' own DNS tests.

import assert from 'node:assert/strict';
import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { untilFirstWords } from '../first-words.ts';
import { machinesOrSkip } from '../containerd/machine.ts';
import { isReady, temporaryDirectory, untilPods } from './cluster.ts';
import { startMachineZone, type MachineZone } from './machine-zone.ts';
import { ASK_ALL, makeResolvers } from './resolvers.ts';
import { eventually } from '../until.ts';
import { ALLOW_MACHINES } from '../privileged.ts';

const run = promisify(execFile);
const OUTSIDE = fileURLToPath(new URL('outside-names-process.js', import.meta.url));
const NONE = 'Name does not resolve';

const service = (name: string, spec: object): object => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name },
  spec,
});

/** Without a second attempt, a lost or late response is a failure instead of a delay. */
const options = [{ name: 'attempts', value: '1' }];

const podOf = (image: string, resolvers: string, name: string, spec: object): object => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, labels: { app: name } },
  spec: {
    terminationGracePeriodSeconds: 1,
    volumes: [{ name: 'resolvers', hostPath: { path: resolvers } }],
    containers: [
      {
        name: 'main',
        image,
        command: ['sleep', '1000'],
        volumeMounts: [{ name: 'resolvers', mountPath: '/resolvers' }],
      },
    ],
    ...spec,
  },
});

/** More than six, and longer than 256 characters together. */
const SEARCHES = [
  '.',
  '_sip._tcp.abc_d.example.com',
  ...Array.from({ length: 5 }, (_, i) => `${String(i).padStart(60, '0')}.k8s.io`),
];

describe('programs in pods', function () {
  const files = temporaryDirectory();
  let zone: MachineZone;
  let outside: ChildProcess | undefined;
  let hasMusl = false;

  const apply = async (objects: readonly object[]): Promise<void> => {
    const list = JSON.stringify({ apiVersion: 'v1', kind: 'List', items: objects });
    const { code, err } = await zone.skein('peer-1', ['apply', '-f', '-'], list);
    assert.equal(code, 0, err);
  };
  const inPod = async (pod: string, ...words: readonly string[]): Promise<string> => {
    const { code, out, err } = await zone.skein('peer-1', ['exec', pod, '--', ...words]);
    assert.equal(code, 0, out + err);
    return out;
  };
  type Said = Readonly<Record<string, Readonly<Record<string, string>>>>;
  const lookUp = async (pod: string, ...names: readonly string[]): Promise<Said> =>
    JSON.parse(await inPod(pod, 'node', '-e', ASK_ALL, ...names)) as Said;
  const addressOf = async (name: string): Promise<string> => {
    const path = `/api/v1/namespaces/default/services/${name}`;
    const found = await zone.at('peer-1').json<{ spec: { clusterIP: string } }>({ path });
    return found.spec.clusterIP;
  };

  before(async function () {
    await machinesOrSkip(this);
    const why = await makeResolvers(files.path);
    hasMusl = why === undefined;
    if (!hasMusl) process.stderr.write(`    nothing is asked with musl: ${why}\n`);
    zone = await startMachineZone(1);
    const { inside, image } = zone.machineOf('peer-1');
    // This machine's server cannot be reached from there, so another one has its address.
    const [, server = ''] =
      /^nameserver\s+(\d\S+)/m.exec(readFileSync('/etc/resolv.conf', 'utf8')) ?? [];
    const [program, ...words] = [...inside, 'ip', 'address', 'add', `${server}/32`, 'dev', 'lo'];
    if (!server.startsWith('127.')) await run(program, words);
    const [node, ...rest] = [...inside, process.execPath, OUTSIDE, server];
    outside = spawn(node, rest, { stdio: ['ignore', 'pipe', 'inherit'] });
    await untilFirstWords(outside);
    const ports = [{ name: 'http', port: 80 }];
    const pod = (name: string, spec: object): object =>
      podOf(image('node:1'), files.path, name, spec);
    assert.equal((await zone.skein('peer-1', ALLOW_MACHINES)).code, 0);
    await apply([
      service('flock', { clusterIP: 'None', selector: { app: 'goose' }, ports }),
      service('web', { selector: { app: 'goose' }, ports }),
      service('alias', { type: 'ExternalName', externalName: 'web.default.svc.cluster.local' }),
      service('outer', { type: 'ExternalName', externalName: 'www.example.com' }),
      pod('goose', { hostname: 'grey', subdomain: 'flock', dnsConfig: { options } }),
      pod('seeker', { dnsConfig: { searches: SEARCHES, options } }),
      pod('native', {
        hostNetwork: true,
        dnsPolicy: 'ClusterFirstWithHostNet',
        dnsConfig: { options },
      }),
    ]);
    await untilPods(zone.at('peer-1'), (all) => all.length === 3 && all.every(isReady));
    // A peer learns that pods are ready with a short delay.
    await eventually(
      () => lookUp('native', 'flock'),
      ({ flock }) => flock?.['node'] !== NONE,
    );
  });
  after(async () => {
    outside?.kill();
    await zone?.end();
    files.remove();
  });

  const saysAll = (said: Said, expected: Readonly<Record<string, string>>): void => {
    const resolvers = ['getent', 'node', ...(hasMusl ? ['musl'] : [])];
    const all = Object.entries(expected).map(([name, answer]) => [
      name,
      Object.fromEntries(resolvers.map((resolver) => [resolver, answer])),
    ]);
    assert.deepEqual(said, Object.fromEntries(all));
  };

  it('find Services and pods, by full and by partial names, and names outside', async () => {
    const [web, api] = await Promise.all([addressOf('web'), addressOf('kubernetes')]);
    const goose = (await inPod('goose', 'hostname', '-i')).trim();
    const expected = {
      'kubernetes.default.svc.cluster.local': api,
      'kubernetes.default.svc': api,
      'kubernetes.default': api,
      web,
      'web.default': web,
      'web.default.svc': web,
      flock: goose,
      'flock.default': goose,
      'grey.flock': goose,
      'grey.flock.default.svc.cluster.local': goose,
      alias: web,
      outer: '192.0.2.80',
      'www.example.com': '192.0.2.80',
      'nobody.example.com': NONE,
      nobody: NONE,
    };
    for (const pod of ['goose', 'native']) {
      saysAll(await lookUp(pod, ...Object.keys(expected)), expected);
    }
  });

  it('find ports and the names of addresses', async () => {
    const [web, goose] = await Promise.all([addressOf('web'), inPod('goose', 'hostname', '-i')]);
    const ask = `
      const { resolveSrv, reverse } = require('node:dns/promises');
      const [web, goose] = process.argv.slice(1);
      const srv = async (name) => (await resolveSrv(name + '.default.svc.cluster.local')).map(
        ({ name, port }) => name + ' ' + port);
      Promise.all([srv('_http._tcp.web'), srv('_http._tcp.flock'), reverse(web), reverse(goose)]).then(
        (all) => console.log(JSON.stringify(all.flat())));`;
    const said = await inPod('native', 'node', '-e', ask, web, goose.trim());
    assert.deepEqual(JSON.parse(said), [
      'web.default.svc.cluster.local 80',
      'grey.flock.default.svc.cluster.local 80',
      'web.default.svc.cluster.local',
      'grey.flock.default.svc.cluster.local',
    ]);
  });

  it('get the search list that they ask for, however long', async () => {
    const file = await inPod('seeker', 'cat', '/etc/resolv.conf');
    const [, searches] = /^search (.*)$/m.exec(file) ?? [];
    assert.ok(searches?.endsWith(` ${SEARCHES.join(' ')}`), file);
    const api = await addressOf('kubernetes');
    const said = await lookUp('seeker', 'kubernetes.default');
    // musl ignores lines of more than 256 characters.
    assert.deepEqual(
      [said['kubernetes.default']!['getent'], said['kubernetes.default']!['node']],
      [api, api],
    );
  });

  it('follow a Service that changes from an alias to an address', async () => {
    const ports = [{ name: 'http', port: 80 }];
    await apply([
      service('outer', { type: 'ExternalName', externalName: 'web.default.svc.cluster.local' }),
    ]);
    const web = await addressOf('web');
    await eventually(
      () => lookUp('goose', 'outer'),
      ({ outer }) => outer?.['node'] === web,
    );
    await apply([service('outer', { type: 'ClusterIP', externalName: null, ports })]);
    const own = await addressOf('outer');
    await eventually(
      () => lookUp('goose', 'outer'),
      ({ outer }) => outer?.['node'] === own,
    );
  });
});
