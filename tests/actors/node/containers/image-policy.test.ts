// Image names, and which pods may pull them with which credentials.

import assert from 'node:assert/strict';
import type { Secret, ServiceAccount } from 'kubernetes-types/core/v1.d.ts';
import { parseImageReference } from '../../../../actors/kinds/values/image-reference.ts';
import {
  missingPullSecrets,
  pullCredentials,
} from '../../../../actors/objects/images/pull-credentials.ts';
import type { ObjectView } from '../../../../actors/objects/objects.ts';
import type { Stored } from '../../../../actors/kinds/kinds.ts';
import { asStored } from '../../../stored-objects.ts';

const DIGEST = `sha256:${'a'.repeat(64)}`;

describe('the name of an image', () => {
  const cases: readonly (readonly [string, string])[] = [
    ['busybox', 'docker.io library/busybox'],
    ['busybox:1.36', 'docker.io library/busybox 1.36'],
    ['team/app', 'docker.io team/app'],
    ['docker.io/busybox:1.36', 'docker.io library/busybox 1.36'],
    ['index.docker.io/busybox', 'docker.io library/busybox'],
    ['index.docker.io/team/app', 'docker.io team/app'],
    ['example.com/busybox', 'example.com busybox'],
    ['localhost/app:1', 'localhost app 1'],
    ['registry:5000/team/app', 'registry:5000 team/app'],
    [`example.org/a/b-c_d:v1@${DIGEST}`, `example.org a/b-c_d v1 ${DIGEST}`],
  ];
  for (const [name, parts] of cases) {
    it(`${name.slice(0, 40)} is parsed into its parts`, () => {
      const { registry, repository, tag, digest } = parseImageReference(name)!;
      assert.equal([registry, repository, tag, digest].filter(Boolean).join(' '), parts);
    });
  }

  it('is invalid with capitals, spaces, empty parts or a truncated digest', () => {
    for (const name of ['', 'Busybox', 'a b', 'a//b', 'a:', ':1', 'a@sha256:12', 'a/', '-a']) {
      assert.equal(parseImageReference(name), undefined, name);
    }
  });
});

describe('pull secrets', () => {
  const base64 = (value: unknown): string =>
    Buffer.from(typeof value === 'string' ? value : JSON.stringify(value)).toString('base64');
  const auth = (name: string) => ({ auth: base64(`${name}:secret:${name}`) });
  const secrets: Readonly<Record<string, Secret>> = {
    new: {
      data: {
        '.dockerconfigjson': base64({
          auths: {
            'registry.example': auth('whole'),
            'https://registry.example/team': auth('team'),
            '*.example:5000': auth('any'),
            'https://index.docker.io/v1/': { username: 'hub', password: 'p' },
          },
        }),
      },
    },
    old: { data: { '.dockercfg': base64({ 'other.example': auth('old') }) } },
    broken: { data: { '.dockerconfigjson': base64('{') } },
  };
  const account: ServiceAccount = { imagePullSecrets: [{ name: 'old' }] };
  const objects = {
    get: (kind: string, _namespace: string, name: string) =>
      kind === 'Secret'
        ? secrets[name] && { ...secrets[name], metadata: { uid: name, resourceVersion: '7' } }
        : name === 'builder'
          ? account
          : undefined,
  } as Pick<ObjectView, 'get'>;
  const pod: Stored<'Pod'> = asStored({
    metadata: { name: 'p', namespace: 'd' },
    spec: {
      containers: [],
      serviceAccountName: 'builder',
      imagePullSecrets: [{ name: 'new' }, { name: 'broken' }, { name: 'missing' }],
    },
  });
  const usersFor = (image: string): readonly string[] =>
    pullCredentials(pod, image, objects).map(({ username }) => username);

  it('are sent only to their registry, the most specific match first', () => {
    assert.deepEqual(usersFor('registry.example/team/app:1'), ['team', 'whole']);
    assert.deepEqual(usersFor('registry.example/teams/app'), ['whole']);
    assert.deepEqual(usersFor('a.example:5000/app'), ['any']);
    assert.deepEqual(usersFor('a.b.example:5000/app'), []);
    assert.deepEqual(usersFor('busybox'), ['hub']);
    assert.deepEqual(usersFor('elsewhere.org/app'), []);
  });

  it('come from the ServiceAccount too, and in the older form', () => {
    assert.deepEqual(pullCredentials(pod, 'other.example/app', objects), [
      { username: 'old', password: 'secret:old', source: 'old/7' },
    ]);
  });

  it('that are missing are named', () => {
    assert.deepEqual(missingPullSecrets(pod, objects), ['missing']);
  });
});
