// The `build` section of a Compose service becomes the arguments of each builder, or an error.

import assert from 'node:assert/strict';
import type { ComposeBuild } from '../../cli/compose/project.ts';
import { BUILD_KEYS } from '../../cli/compose/build/builder.ts';
import { buildCommand } from '../../cli/compose/build/build-command.ts';
import type { BuildCommand } from '../../cli/compose/build/build-command.ts';
import type { BuildBackend } from '../../cli/images/image-export.ts';

const secrets = {
  key: { name: 'key', file: '/src/key.pem' },
  token: { name: 'token', environment: 'TOKEN' },
  unset: { name: 'unset', environment: 'UNSET' },
  outside: { name: 'outside', external: true },
};

const commandOf = (backend: BuildBackend, build: Partial<ComposeBuild>): BuildCommand =>
  buildCommand(
    backend,
    {
      tag: 'shop-web',
      build: { context: '/src', ...build },
      secrets,
      environment: { TOKEN: 'hidden', FROM_SHELL: 'a b' },
      platforms: [],
    },
    'linux/arm64',
    '/scratch',
  );

const EVERY_KEY = {
  context: '/src',
  dockerfile: 'deploy/Dockerfile',
  args: { PLAIN: '$(date); "x"', FROM_SHELL: null, UNSET: null, EMPTY: '' },
  target: 'release',
  labels: { team: 'shop' },
  no_cache: true,
  pull: true,
  network: 'host',
  extra_hosts: ['db=10.0.0.1', 'six=::1'],
  additional_contexts: { assets: '/assets' },
  secrets: [{ source: 'key', target: 'tls' }, { source: 'token' }],
  ssh: ['default', 'git: /keys/git'],
  cache_from: ['type=registry,ref=registry.test/cache'],
  cache_to: ['registry.test/cache'],
  shm_size: '1024',
  ulimits: { nproc: 10, nofile: { soft: 1, hard: 2 } },
  tags: ['shop:1'],
};

describe('the command line of a build', () => {
  it('has every key that is honoured', () => {
    assert.deepEqual(
      [...Object.keys(EVERY_KEY), 'dockerfile_inline'].sort(),
      BUILD_KEYS.toSorted(),
    );
    assert.deepEqual(commandOf('podman', EVERY_KEY).args, [
      'build',
      '--layers',
      '--format=docker',
      '--platform=linux/arm64',
      '--iidfile=/scratch/image-id',
      '--file=/src/deploy/Dockerfile',
      '--tag=shop-web:latest',
      '--tag=shop:1',
      '--build-arg=EMPTY=',
      '--build-arg=FROM_SHELL=a b',
      '--build-arg=PLAIN=$(date); "x"',
      '--target=release',
      '--label=team=shop',
      '--no-cache',
      '--pull-always',
      '--network=host',
      '--add-host=db:10.0.0.1',
      '--add-host=six:::1',
      '--build-context=assets=/assets',
      '--ssh=default',
      '--ssh=git=/keys/git',
      '--cache-from=registry.test/cache',
      '--cache-to=registry.test/cache',
      '--shm-size=1024',
      '--ulimit=nproc=10:10',
      '--ulimit=nofile=1:2',
      '--secret=id=tls,src=/src/key.pem',
      '--secret=id=token,src=/scratch/secret-1',
      '--',
      '/src',
    ]);
  });

  it('passes the value of a secret in a file, and asks buildx for no attestations', () => {
    const { args, files, env } = commandOf('buildx', EVERY_KEY);
    assert.deepEqual(files, { '/scratch/secret-1': 'hidden' });
    assert.ok(args.includes('--cache-from=type=registry,ref=registry.test/cache'));
    assert.equal(env['BUILDX_NO_DEFAULT_ATTESTATIONS'], '1');
  });

  it('leaves the Dockerfile of a git context relative', () => {
    for (const context of ['https://git.test/shop.git#main:web', 'git@git.test:shop.git']) {
      const { args } = commandOf('buildx', { context, dockerfile: 'Dockerfile' });
      assert.ok(args.includes('--file=Dockerfile'));
    }
  });

  it('gives an inline Dockerfile to Docker as input, and to Buildah as a file', () => {
    const build = { dockerfile_inline: 'FROM scratch' };
    assert.equal(commandOf('docker-legacy', build).input, 'FROM scratch');
    assert.deepEqual(commandOf('buildah', build).files, { '/scratch/Dockerfile': 'FROM scratch' });
  });

  const refusals: readonly (readonly [BuildBackend, Partial<ComposeBuild>, RegExp])[] = [
    ['buildx', { additional_contexts: { base: 'service:base' } }, /names a service/],
    ['docker-legacy', { ssh: ['default'] }, /build\.ssh needs/],
    ['docker-buildkit', { shm_size: '1024' }, /build\.shm_size needs/],
    ['buildah', { cache_to: ['type=local,dest=/cache'] }, /type=local/],
    ['buildah', { secrets: [{ source: 'unset' }] }, /variable UNSET/],
    ['buildah', { secrets: [{ source: 'outside' }] }, /no file or variable/],
    ['buildah', { secrets: [{ source: 'other' }] }, /not defined/],
    ['buildah', { secrets: [{ source: 'key', mode: '0400' }] }, /has mode/],
  ];
  for (const [backend, build, message] of refusals) {
    it(`refuses ${JSON.stringify(build)} for ${backend}`, () => {
      assert.throws(() => commandOf(backend, build), { exitCode: 1, message });
    });
  }
});
