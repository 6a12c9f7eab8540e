// The files of a volume, derived from the store alone.

import assert from 'node:assert/strict';
import type { PodSpec, Volume } from 'kubernetes-types/core/v1.d.ts';
import { decideHostPath } from '../../../../../actors/node/containers/volumes/host-path-type.ts';
import { planVolume } from '../../../../../actors/node/containers/volumes/volume-plan.ts';
import { valueOf } from '../driver-compliance.ts';
import { createStoredObjects, type StoredObjects } from '../stored-objects.ts';

const base64 = (text: string): string => Buffer.from(text).toString('base64');

describe('the plan of a volume', () => {
  let objects: StoredObjects;
  beforeEach(async () => {
    objects = createStoredObjects();
    await objects.put('ConfigMap', {
      metadata: { name: 'settings' },
      data: { one: '1', two: '2' },
      binaryData: { raw: 'AP8=' },
    });
    await objects.put('Secret', { metadata: { name: 'keys' }, data: { word: base64('open') } });
  });
  afterEach(() => objects.close());

  const plan = (source: Omit<Volume, 'name'>, spec: Partial<PodSpec> = {}) => {
    const metadata = {
      name: 'web',
      namespace: 'default',
      uid: 'uid-web',
      labels: { tier: 'front', app: 'say "hi"\n' },
    };
    const pod = { metadata, spec: { containers: [{ name: 'main' }], ...spec } };
    return planVolume(pod, { name: 'v', ...source }, { objects: objects.view, nodeName: 'node-a' });
  };
  const filesOf = (source: Omit<Volume, 'name'>, spec?: Partial<PodSpec>) => {
    const planned = valueOf(plan(source, spec));
    assert.ok(planned.type === 'files');
    return planned.files.map(({ path, content, mode }) => {
      const text =
        content instanceof Uint8Array ? Buffer.from(content).toString('latin1') : content;
      return [path, text, mode.toString(8)];
    });
  };
  const refusalOf = (source: Omit<Volume, 'name'>): string => {
    const refused = plan(source);
    assert.ok(!refused.ok);
    return refused.error.message;
  };

  it('gives each key of a ConfigMap a file, or those that are wanted under other names and modes', () => {
    assert.deepEqual(filesOf({ configMap: { name: 'settings' } }), [
      ['one', '1', '644'],
      ['two', '2', '644'],
      ['raw', '\u0000\u00ff', '644'],
    ]);
    const items = [
      { key: 'two', path: 'deep/second' },
      { key: 'one', path: 'first', mode: 0o400 },
    ];
    assert.deepEqual(filesOf({ configMap: { name: 'settings', items, defaultMode: 0o440 } }), [
      ['deep/second', '2', '440'],
      ['first', '1', '400'],
    ]);
  });

  it('refuses a projection that repeats a ConfigMap beyond the limit of a pod', async () => {
    await objects.put('ConfigMap', {
      metadata: { name: 'large' },
      data: { a: 'x'.repeat(2 ** 20) },
    });
    const repeated = (length: number) => ({
      projected: { sources: Array.from({ length }, () => ({ configMap: { name: 'large' } })) },
    });
    assert.ok(plan(repeated(128)).ok);
    assert.match(refusalOf(repeated(129)), /exceed 128 MiB/);
    assert.match(refusalOf(repeated(20_000)), /exceed 128 MiB/);
  });

  it('waits for a missing object or key, unless it is optional', () => {
    const prefix = 'MountVolume.SetUp failed for volume "v" : ';
    assert.equal(refusalOf({ configMap: { name: 'none' } }), `${prefix}configmap "none" not found`);
    assert.equal(refusalOf({ secret: { secretName: 'none' } }), `${prefix}secret "none" not found`);
    const items = [{ key: 'none', path: 'x' }];
    assert.equal(
      refusalOf({ secret: { secretName: 'keys', items } }),
      `${prefix}secret "keys" references non-existent key: none`,
    );
    assert.deepEqual(filesOf({ secret: { secretName: 'none', optional: true } }), []);
    assert.deepEqual(filesOf({ secret: { secretName: 'keys', items, optional: true } }), []);
  });

  for (const path of ['../x', 'a/../../x', '/etc/passwd', '..data', '', '..']) {
    it(`refuses the file path ${JSON.stringify(path)}`, () => {
      const items = [{ key: 'one', path }];
      assert.match(
        refusalOf({ configMap: { name: 'settings', items } }),
        /not a valid path for a file/,
      );
    });
  }

  it('writes downward API files, with all labels quoted as programs expect them', () => {
    const items = [
      { path: 'labels', fieldRef: { fieldPath: 'metadata.labels' } },
      { path: 'name', fieldRef: { fieldPath: 'metadata.name' } },
      { path: 'cpu', resourceFieldRef: { containerName: 'main', resource: 'requests.cpu' } },
    ];
    assert.deepEqual(filesOf({ downwardAPI: { items } }), [
      ['labels', 'app="say \\"hi\\"\\n"\ntier="front"', '644'],
      ['name', 'web', '644'],
      ['cpu', '0', '644'],
    ]);
  });

  it('puts several sources into one volume, with a token for the account', () => {
    const sources = [
      { serviceAccountToken: { path: 'token', expirationSeconds: 600 } },
      { configMap: { name: 'settings', items: [{ key: 'one', path: 'one' }] } },
      { secret: { name: 'keys' } },
    ];
    const desired = { audience: '', seconds: 600 };
    assert.deepEqual(filesOf({ projected: { sources } }), [
      ['token', desired, '644'],
      ['one', '1', '644'],
      ['word', 'open', '644'],
    ]);
    const own = { securityContext: { runAsUser: 7 } };
    assert.deepEqual(filesOf({ projected: { sources: sources.slice(0, 1) } }, own), [
      ['token', desired, '600'],
    ]);
  });

  it('refuses unsupported volumes with a message', () => {
    assert.match(refusalOf({ nfs: { server: 's', path: '/' } }), /type nfs are not supported/);
  });

  it('bounds memory by the volume’s limit and the containers’, whichever is less', () => {
    const containers = [{ name: 'main', resources: { limits: { memory: '64Mi' } } }];
    const limitOf = (sizeLimit: string, spec?: Partial<PodSpec>) => {
      const planned = valueOf(plan({ emptyDir: { medium: 'Memory', sizeLimit } }, spec));
      return planned.type === 'empty' && planned.sizeLimitBytes;
    };
    assert.equal(limitOf('128Mi', { containers }), 64 * 2 ** 20);
    assert.equal(limitOf('32Mi', { containers }), 32 * 2 ** 20);
    assert.equal(limitOf('32Mi'), 32 * 2 ** 20);
  });

  it('accepts a claim only when it is bound to a volume that refers back to it', async () => {
    const source = { persistentVolumeClaim: { claimName: 'data' } };
    assert.match(refusalOf(source), /persistentvolumeclaim "data" not found/);
    await objects.put('PersistentVolumeClaim', { metadata: { name: 'data' }, spec: {} });
    assert.match(refusalOf(source), /"data" is not bound to a volume yet/);
    await objects.put('PersistentVolumeClaim', {
      metadata: { name: 'data' },
      spec: { volumeName: 'disk' },
      status: { phase: 'Bound' },
    });
    const claimRef = { namespace: 'default', name: 'data', uid: 'another' };
    const spec = { local: { path: '/srv/disk' }, claimRef };
    await objects.put('PersistentVolume', { metadata: { name: 'disk' }, spec });
    assert.match(refusalOf(source), /"disk" does not exist or is not bound to claim "data"/);
    await objects.put('PersistentVolume', {
      metadata: { name: 'disk' },
      spec: { ...spec, claimRef: { ...claimRef, uid: 'uid-data' } },
    });
    assert.deepEqual(valueOf(plan(source)), {
      type: 'claim',
      path: '/srv/disk',
      isReadOnly: false,
      isOwned: true,
    });
  });
});

describe('the type of a hostPath', () => {
  const cases = [
    ['', 'none', 'use'],
    ['Directory', 'directory', 'use'],
    ['DirectoryOrCreate', 'none', 'make-directory'],
    ['FileOrCreate', 'none', 'make-file'],
    ['Directory', 'none', '/x is not a directory'],
    ['File', 'directory', '/x is not a file'],
    ['FileOrCreate', 'socket', '/x is not a file'],
    ['Socket', 'file', '/x is not a socket file'],
    ['BlockDevice', 'character', '/x is not a block device'],
    ['CharDevice', 'character', 'use'],
  ] as const;
  for (const [wanted, found, expected] of cases) {
    it(`says "${expected}" to type "${wanted}" where there is ${found}`, () => {
      const verdict = decideHostPath('/x', wanted, found);
      const said = typeof verdict === 'string' ? verdict : verdict.refusal;
      assert.equal(said.replace('hostPath type check failed: ', ''), expected);
    });
  }
});
