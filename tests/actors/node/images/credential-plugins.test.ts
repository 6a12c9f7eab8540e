// Image credential providers, with a program that speaks the kubelet's protocol.

import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { openCredentialPlugins } from '../../../../actors/node/images/credential-plugins.ts';
import { withCredentialProviders } from '../../../../actors/node/images/credential-providers.ts';
import type { HeldImage, ImageStore } from '../../../../actors/objects/images/image-store.ts';
import { createSystemClock, failed, ok, SkeinError, unwrap } from '../../../../runtime/index.ts';
import { createRingLogger } from '../../../runtime/simulator/ring-logger.ts';

const apiVersion = 'credentialprovider.kubelet.k8s.io/v1';
const PLUGIN =
  '#!/bin/sh\n{ cat; echo; } >>"$1/requests"\necho "$RESPONSE"\necho "no role" >&2\nexit "${CODE:-0}"\n';
const IMAGE = '1.ecr.test/team/app:1';

describe('an image credential provider', () => {
  let directory: string;
  let nowMs = 0;
  const clock = { ...createSystemClock(), monotonicMs: () => nowMs };
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'skein-providers-'));
    writeFileSync(join(directory, 'ecr'), PLUGIN, { mode: 0o755 });
    writeFileSync(join(directory, 'requests'), '');
  });
  afterEach(() => rmSync(directory, { recursive: true }));
  const requests = (): readonly string[] =>
    readFileSync(join(directory, 'requests'), 'utf8').split('\n').slice(0, -1);

  const open = (response: object, provider: object = {}, code = '0'): ImageStore => {
    const auth = { '*.ecr.test': { username: 'AWS', password: 'good' } };
    const whole = {
      apiVersion,
      kind: 'CredentialProviderResponse',
      cacheKeyType: 'Registry',
      auth,
      ...response,
    };
    const env = [
      { name: 'RESPONSE', value: JSON.stringify(whole) },
      { name: 'CODE', value: code },
    ];
    const own = {
      name: 'ecr',
      matchImages: ['*.ecr.test'],
      defaultCacheDuration: '1h0m0s',
      apiVersion,
    };
    const providers = [{ ...own, args: [directory], env, ...provider }];
    const config = join(directory, 'config.json');
    writeFileSync(
      config,
      JSON.stringify({
        apiVersion: 'kubelet.config.k8s.io/v1',
        kind: 'CredentialProviderConfig',
        providers,
      }),
    );
    const pull: ImageStore['pull'] = async (_image, credentials) =>
      credentials?.password === 'good'
        ? ok({} as HeldImage)
        : failed(new SkeinError('unauthorized', 'denied'));
    const plugins = openCredentialPlugins({ config, programs: directory });
    return withCredentialProviders({ pull } as ImageStore, plugins, clock, createRingLogger(clock));
  };

  it("runs only for its images, and after the pod's own credentials have failed", async () => {
    const images = open({});
    assert.ok(!(await images.pull('other.test/app:1', undefined)).ok);
    unwrap(await images.pull(IMAGE, { username: 'pod', password: 'good' }));
    assert.deepEqual(requests(), []);
    unwrap(await images.pull(IMAGE, { username: 'pod', password: 'expired' }));
    const request = { apiVersion, kind: 'CredentialProviderRequest', image: '1.ecr.test/team/app' };
    assert.deepEqual(requests(), [JSON.stringify(request)]);
  });

  for (const [response, runs] of [
    [{ cacheKeyType: 'Global' }, 1],
    [{ cacheKeyType: 'Registry' }, 2],
    [{ cacheKeyType: 'Image' }, 3],
    [{ cacheDuration: '0s' }, 4],
  ] as const) {
    it(`is cached as its response says: ${JSON.stringify(response)}`, async () => {
      const images = open(response);
      for (const image of [IMAGE, IMAGE, '1.ecr.test/db', '2.ecr.test/db'])
        unwrap(await images.pull(image, undefined));
      assert.equal(requests().length, runs);
      nowMs += 3_600_000;
      unwrap(await images.pull(IMAGE, undefined));
      assert.equal(requests().length, runs + 1);
    });
  }

  it('has its failure in the error of the pull, without its output', async () => {
    const errorOf = async (images: ImageStore): Promise<string> => {
      const pulled = await images.pull(IMAGE, undefined);
      return pulled.ok ? '' : pulled.error.message;
    };
    assert.equal(
      await errorOf(open({}, {}, '3')),
      'denied; the credential provider ecr failed: exit code 3: no role',
    );
    assert.match(await errorOf(open({ cacheKeyType: 'Pod' })), /its cacheKeyType is wrong$/);
  });

  it('is refused at the start if its configuration cannot work', () => {
    for (const [provider, message] of [
      [{ name: 'missing' }, /ENOENT.*missing/],
      [{ name: '../ecr' }, /providers\.0\.name/],
      [{ defaultCacheDuration: 'a day' }, /such as 12h, not "a day"/],
      [{ tokenAttributes: {} }, /no ServiceAccount tokens/],
    ] as const) {
      assert.throws(() => open({}, provider), { code: 'invalid', message });
    }
  });
});
