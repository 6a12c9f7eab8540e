// The causes that a container's last log lines and its objects show together, and the lines that show none.

import assert from 'node:assert/strict';
import type { Stored } from '../../../../actors/kinds/kinds.ts';
import { createObjects } from '../../../../actors/objects/store/object-store.ts';
import { observe } from '../../../../actors/zone/health/diagnoser.ts';
import { logCause } from '../../../../actors/zone/health/log-causes.ts';
import { loggedErrors } from '../../../../actors/zone/health/log-symptoms.ts';
import { createFixture, createTestClock } from '../../api/api-fixture.ts';
import { createMemoryStore } from '../../objects/memory-store.ts';
import { testSources } from './sources.ts';

const OWNER = { kind: 'Deployment', namespace: 'default', name: 'web' };
const FILES = {
  volumes: [{ name: 'files', configMap: { name: 'files' } }],
};
const mounting = (mountPath: string, subPath?: string) => ({
  volumeMounts: [{ name: 'files', mountPath, subPath }],
});
const withPassword = { envFrom: [{ secretRef: { name: 'db' } }] };

type Case = readonly [line: string, cause: RegExp | undefined, container?: object, spec?: object];

const CASES: readonly Case[] = [
  ['getaddrinfo ENOTFOUND databse', /has no such Service, only database/],
  ['getaddrinfo EAI_AGAIN database', /uses the resolver of its machine/, {}, { hostNetwork: true }],
  [
    'getaddrinfo EAI_AGAIN database',
    undefined,
    {},
    { hostNetwork: true, dnsPolicy: 'ClusterFirstWithHostNet' },
  ],
  ['connect ECONNREFUSED 127.0.0.1:5432', /the pod itself; Service database/],
  [
    'connect ECONNREFUSED 127.0.0.1:5432',
    /its variables DB_HOST and DB_PORT name 127.0.0.1:5432/,
    {
      env: [
        { name: 'DB_HOST', value: '127.0.0.1' },
        { name: 'DB_PORT', value: '5432' },
      ],
    },
  ],
  ['exec /bin/dos.sh: no such file or directory', /Windows line endings/, mounting('/bin'), FILES],
  ['exec /bin/unix.sh: permission denied', /not executable/, mounting('/bin'), FILES],
  ['cat /bin/unix.sh: line 2: curl: not found', undefined, mounting('/bin'), FILES],
  ['open /bin/sh: no such file', /hides what the image has/, mounting('/bin'), FILES],
  ['read /run.sh: is a directory', /subPath is unix,/, mounting('/run.sh', 'unix'), FILES],
  ['bad address "$(HOST)"', /HOST is not defined/, { args: ['$(HOST)'] }],
  [
    'open /var/run/secrets/kubernetes.io/serviceaccount/token: no such file',
    /the pod has automount/,
    {},
    { automountServiceAccountToken: false },
  ],
  ['FATAL: password authentication failed for user "shop"', /ends with a line break/, withPassword],
  ['FATAL: password authentication failed for user "shop"', /refuses its credentials$/],
  ['bind() to 0.0.0.0:80 failed (13: Permission denied)', /below 1024/],
  [
    'pods is forbidden: User "system:serviceaccount:default:agent" cannot list resource "pods"',
    /ServiceAccount agent may not list resource "pods"/,
  ],
  ["KeyError: 'API_KEY'", /asks for API_KEY/],
  ['panic: index out of range', undefined],
];

describe('the cause in a log', () => {
  const store = createMemoryStore();
  const { view } = createObjects(store);
  const seen = observe(testSources(store, view, createTestClock()), 0);
  const podOf = (container: object = {}, spec: object = {}): Stored<'Pod'> => ({
    metadata: { namespace: 'default', name: 'web-1', uid: '1', labels: { app: 'web' } },
    spec: { containers: [{ name: 'main', ...container }], ...spec },
  });

  before(async () => {
    const { json } = await createFixture({ store });
    const create = (plural: string, name: string, object: object): Promise<unknown> =>
      json('POST', `/api/v1/namespaces/default/${plural}`, { metadata: { name }, ...object });
    await json('POST', '/api/v1/namespaces', { metadata: { name: 'default' } });
    await create('services', 'database', {
      spec: { selector: { app: 'db' }, ports: [{ port: 5432 }] },
    });
    await create('configmaps', 'files', {
      data: { 'dos.sh': '#!/bin/sh\r\n', 'unix.sh': '#!/bin/sh\n' },
    });
    await create('secrets', 'db', { stringData: { PASSWORD: 'hunter2\n' } });
  });

  for (const [line, expected, container, spec] of CASES) {
    it(`is ${expected?.source ?? 'unknown'} for: ${line}`, () => {
      const cause = logCause(
        { owner: OWNER, pod: podOf(container, spec), container: 'main', lines: [line] },
        seen,
      );
      if (expected === undefined) assert.equal(cause, undefined);
      else assert.match(cause?.why ?? '', expected);
      assert.doesNotMatch(JSON.stringify(cause ?? ''), /hunter2/);
    });
  }

  it('makes a fault of a running container only if it is confirmed', () => {
    const impactOf = (line: string): string | undefined =>
      loggedErrors({ owner: OWNER, pod: podOf(mounting('/www'), FILES) }, 'main', [line], seen)
        ?.impact;
    assert.equal(impactOf('ERROR could not translate host name "databse"'), 'degraded');
    assert.equal(impactOf('ERROR the payment was declined'), 'note');
    assert.equal(
      impactOf('[error] open() "/www/favicon.ico" failed (2: No such file or directory)'),
      undefined,
    );
    assert.equal(impactOf('INFO listening'), undefined);
  });
});
