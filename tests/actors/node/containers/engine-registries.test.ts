// The engine's registry configuration decides where images come from, including the sandbox image.

import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { CriClient } from '../../../../actors/node/containers/cri/cri-client.ts';
import { createEngineRegistries } from '../../../../actors/node/containers/cri/engine-registries.ts';
import {
  createEngineConfig,
  parseConfigDump,
} from '../../../../actors/node/containers/cri/engine-config.ts';
import { provideSandboxImage } from '../../../../actors/node/containers/cri/sandbox-image.ts';
import { createSystemClock, failed, ok, SkeinError } from '../../../../runtime/index.ts';
import { createRingLogger } from '../../../runtime/simulator/ring-logger.ts';

const refused = failed(new SkeinError('unavailable', 'no answer'));
const engineWith = (answers: Readonly<Record<string, () => unknown>>): CriClient =>
  ({ call: async (name: string) => answers[name]!() }) as unknown as CriClient;
const configOf = (engine: CriClient) => createEngineConfig(engine, { call: async () => refused });

describe("containerd's registry configuration", () => {
  let root: string;
  beforeEach(() => (root = mkdtempSync(join(tmpdir(), 'certs-'))));
  afterEach(() => rmSync(root, { recursive: true }));
  const hosts = (name: string, text: string): void => {
    mkdirSync(join(root, name));
    writeFileSync(join(root, name, 'hosts.toml'), text);
  };
  const engineOf = (registry: object | undefined) => {
    const Status = () => ok({ info: { config: JSON.stringify({ registry }) } });
    return createEngineRegistries(configOf(engineWith({ Status })));
  };
  const overridden = async (registry: object | undefined): Promise<readonly string[]> => {
    const check = engineOf(registry).overridesRegistry;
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

  it('gives the peer its servers in order, with their paths, headers and certificates', async () => {
    hosts(
      'docker.io',
      `
      [host."https://harbor.test/v2/hub"]
        override_path = true
        capabilities = ["pull"]
        ca = "own.crt"
        header = { X-Team = ["a", "b"] }
      [host."lan:5000/base"]
        skip_verify = true`,
    );
    writeFileSync(join(root, 'docker.io', 'own.crt'), 'PEM');
    hosts('_default', 'server = "http://company.test"');
    hosts('broken.test', '[host');
    const { registryHosts } = engineOf({ configPath: root });
    const [harbor, lan, hub] = (await registryHosts('docker.io'))!;
    assert.deepEqual(harbor, {
      url: 'https://harbor.test/v2/hub',
      skipsTags: true,
      skipsBlobs: false,
      headers: { 'x-team': 'a, b' },
      tls: { extraCa: 'PEM', rejectUnauthorized: true },
    });
    assert.deepEqual([lan!.url, lan!.tls!.rejectUnauthorized], ['https://lan:5000/base/v2', false]);
    assert.equal(hub!.url, 'https://registry-1.docker.io/v2');
    assert.deepEqual(
      (await registryHosts('quay.io'))!.map(({ url }) => url),
      ['http://company.test/v2'],
    );
    assert.equal(await registryHosts('broken.test'), undefined);
  });

  it('gives the peer the mirrors of the config file, unless that has credentials', async () => {
    const mirrors = { '*': { endpoint: ['http://a.test', 'https://b.test/v2/hub'] } };
    const urls = ['http://a.test/v2', 'https://b.test/v2/hub', 'https://quay.io/v2'];
    assert.deepEqual(
      await engineOf({ mirrors }).registryHosts('quay.io'),
      urls.map((url) => ({ url })),
    );
    const configs = { 'a.test': { auth: {} } };
    assert.equal(await engineOf({ mirrors, configs }).registryHosts('quay.io'), undefined);
  });

  it("leaves the settings that an administrator has made for the peer's address", async () => {
    const address = '127.0.0.1:7478';
    hosts('127.0.0.1_7478_', 'server = "http://company.test"');
    const { withoutMirror } = engineOf({ configPath: root });
    assert.deepEqual(
      await withoutMirror(address, async () => ok(readdirSync(root))),
      ok(['127.0.0.1_7478_']),
    );
  });

  it("exempts the peer's address from _default for as long as pulls last", async () => {
    const { withoutMirror } = engineOf({ configPath: root });
    const address = '127.0.0.1:7478';
    assert.deepEqual(await withoutMirror(address, async () => ok(readdirSync(root))), ok([]));
    hosts('_default', 'server = "http://company.test"');
    await withoutMirror(address, async () => {
      await withoutMirror(address, async () => refused);
      assert.match(
        readFileSync(join(root, address, 'hosts.toml'), 'utf8'),
        /^server = "http:..127/m,
      );
      return refused;
    });
    assert.deepEqual(readdirSync(root), ['_default']);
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
      [plugins.'io.containerd.cri.v1.images'.pinned_images]
        sandbox = 'pause:2'
      [plugins.'io.containerd.transfer.v1.local']
        config_path = ''`;
    const expected = { directories: ['/a', '/b'], registries: ['docker.io', 'quay.io'] };
    assert.deepEqual(parseConfigDump(dump), { registries: expected, sandboxImage: 'pause:2' });
    const older = `${dump}\n[plugins.'io.containerd.grpc.v1.cri']\nsandbox_image = 'pause:3'`;
    assert.equal(parseConfigDump(older).sandboxImage, 'pause:3');
  });
});

describe('the sandbox image', () => {
  for (const [source, name, message] of [
    ['the configuration', 'pause:2', 'any words'],
    ['the error of containerd 2.3', undefined, 'failed to pull image "pause:2": no route'],
  ] as const) {
    it(`is replaced after a failure, by the name in ${source}`, async () => {
      const images = new Set(['pause:1']);
      let wanted = 'pause:1';
      const engine = engineWith({
        ListImages: () => ok({ images: [] }),
        ImageStatus: () => ok({ image: images.has(wanted) ? {} : null, info: {} }),
        PullImage: () => refused,
      });
      const { provide, stop } = provideSandboxImage(
        engine,
        { sandboxImage: async () => ok(name && wanted) },
        async (image) => ok(void images.add(image)),
        createRingLogger(createSystemClock()),
      );
      const run = async () =>
        images.has(wanted) ? ok(wanted) : failed(new SkeinError('unavailable', message));
      assert.deepEqual(await provide(run), ok('pause:1'));
      wanted = 'pause:2';
      assert.deepEqual(await provide(run), ok('pause:2'));
      stop();
    });
  }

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
      const { provide, stop } = provideSandboxImage(
        engine,
        configOf(engine),
        importBuiltIn,
        log,
        0,
      );
      assert.deepEqual(await provide(async () => ok(image)), ok('built-in'));
      await pulled;
      assert.deepEqual(await provide(async () => ok(image)), ok('configured'));
      stop();
    });
  }
});
