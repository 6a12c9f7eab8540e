// The engine's registry configuration decides where images come from, including the sandbox image.

import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { CriClient } from '../../../../actors/node/containers/cri/cri-client.ts';
import { createRegistryCheck } from '../../../../actors/node/containers/cri/engine-registries.ts';
import { parseConfigDump } from '../../../../actors/node/containers/cri/registry-config.ts';
import { provideSandboxImage } from '../../../../actors/node/containers/cri/sandbox-image.ts';
import {
  createRingLogger,
  createSystemClock,
  failed,
  ok,
  SkeinError,
} from '../../../../runtime/index.ts';

const refused = failed(new SkeinError('unavailable', 'no answer'));
const engineWith = (answers: Readonly<Record<string, () => unknown>>): CriClient =>
  ({ call: async (name: string) => answers[name]!() }) as unknown as CriClient;

describe("containerd's registry configuration", () => {
  let root: string;
  beforeEach(() => (root = mkdtempSync(join(tmpdir(), 'certs-'))));
  afterEach(() => rmSync(root, { recursive: true }));
  const hosts = (name: string, text: string): void => {
    mkdirSync(join(root, name));
    writeFileSync(join(root, name, 'hosts.toml'), text);
  };
  const overridden = async (registry: object | undefined): Promise<readonly string[]> => {
    const Status = () => ok({ info: { config: JSON.stringify({ registry }) } });
    const check = createRegistryCheck(engineWith({ Status }), { call: async () => refused });
    const names = ['docker.io', 'quay.io', 'lan:5000'];
    const results = await Promise.all(names.map(check));
    return names.filter((_, i) => results[i]);
  };

  it('overrides a registry by its hosts.toml, or else by _default', async () => {
    const config = { configPath: `${root}/missing:${root}` };
    assert.deepEqual(await overridden(config), []);
    hosts('lan_5000_', '[host."https://mirror.test"]');
    hosts('docker.io', 'server = "https://registry-1.docker.io" # itself\nskip_verify = true');
    assert.deepEqual(await overridden(config), ['lan:5000']);
    hosts('_default', 'server = "https://company.test"');
    assert.deepEqual(await overridden(config), ['quay.io', 'lan:5000']);
  });

  it('overrides a registry by a header or a path on the same server', async () => {
    hosts('quay.io', '[host."https://quay.io".header]\nauthorization = "Basic x"');
    hosts('lan:5000', 'server = "http://lan:5000/v2/team"');
    assert.deepEqual(await overridden({ configPath: root }), ['quay.io', 'lan:5000']);
  });

  it('overrides a registry by mirrors and credentials in the config file', async () => {
    const configs = { 'registry-1.docker.io': { auth: {} }, 'lan:5000': { auth: null } };
    const mirrors = { 'quay.io': {} };
    assert.deepEqual(await overridden({ mirrors, configs, auths: null }), ['docker.io', 'quay.io']);
    assert.equal((await overridden({ mirrors: { '*': {} } })).length, 3);
  });

  it('may override every registry if it cannot be read', async () => {
    assert.equal((await overridden(undefined)).length, 3);
  });

  it('is read from the dump of containerd 2', () => {
    const table = "plugins.'io.containerd.cri.v1.images'.registry";
    const dump = `
      [${table}]
        config_path = '/a:/b'
        [${table}.mirrors]
          [${table}.mirrors.'docker.io']
        [${table}.configs.'lan:5000']
        [${table}.configs.'quay.io'.auth]
      [plugins.'io.containerd.transfer.v1.local']
        config_path = ''`;
    const expected = { directories: ['/a', '/b'], registries: ['docker.io', 'quay.io'] };
    assert.deepEqual(parseConfigDump(dump), expected);
  });
});

describe('the sandbox image', () => {
  const named = '{"sandboxImage": "pause:1"}';
  for (const [before, config] of [
    ['none', named],
    ['built-in', named],
    ['built-in', '{}'],
  ]) {
    it(`is pulled again until it replaces the built-in image (${before}, ${config})`, async () => {
      let image = before;
      let failures = 3;
      let notify = (): void => undefined;
      const pulled = new Promise<void>((resolve) => (notify = resolve));
      const engine = engineWith({
        Status: () => ok({ info: { config } }),
        ListImages: () =>
          ok({ images: [{ id: 'a', repoTags: ['pause:1'], uid: { value: 65_535 } }] }),
        ImageStatus: () =>
          ok({
            image: image === 'none' ? null : {},
            info: image === 'built-in' ? { info: 'while :; do sleep 86400' } : {},
          }),
        PullImage: () => {
          if (failures-- > 0) return refused;
          image = 'configured';
          notify();
          return ok({});
        },
      });
      const importBuiltIn = async () => ok(void (image = 'built-in'));
      const log = createRingLogger(createSystemClock());
      const { provide, stop } = provideSandboxImage(engine, importBuiltIn, log, 0);
      assert.deepEqual(await provide(async () => ok(image)), ok('built-in'));
      await pulled;
      assert.deepEqual(await provide(async () => ok(image)), ok('configured'));
      stop();
    });
  }
});
