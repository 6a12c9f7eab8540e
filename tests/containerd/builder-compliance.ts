// The tests that every real image builder must pass, in a storage of its own.

import assert from 'node:assert/strict';
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import type { ComposeBuild } from '../../cli/compose/project.ts';
import {
  findBuilder,
  type Builder,
  type BuildRequest,
  type BuiltImage,
} from '../../cli/compose/build/builder.ts';
import { blobOf } from '../../cli/images/image-archive.ts';
import type { Terminal } from '../../cli/shell/terminal.ts';

export interface BuilderSetup {
  readonly directory: string;
  readonly environment: Readonly<Record<string, string>>;
}

const BASE = 'FROM scratch\nCOPY busybox /bin/sh\n';
const [OWN, OTHER] = process.arch === 'x64' ? ['amd64', 'arm64'] : ['arm64', 'amd64'];

/** Keeps Buildah and Podman out of the machine's own storage and network configuration. */
export function containersSetup(directory: string): BuilderSetup {
  const [storage, containers] = [
    join(directory, 'storage.conf'),
    join(directory, 'containers.conf'),
  ];
  writeFileSync(
    storage,
    `[storage]\ndriver="vfs"\ngraphroot="${directory}/graph"\nrunroot="${directory}/run"\n`,
  );
  writeFileSync(
    containers,
    `[network]\nnetwork_config_dir="${directory}/networks"\n` +
      `[engine]\ncgroup_manager="cgroupfs"\nevents_logger="none"\ntmp_dir="${directory}/tmp"\n`,
  );
  return {
    directory,
    environment: { CONTAINERS_STORAGE_CONF: storage, CONTAINERS_CONF: containers },
  };
}

function createProject(name: string, { directory, environment }: BuilderSetup) {
  const context = mkdtempSync(join(directory, 'context-'));
  copyFileSync('/usr/bin/busybox', join(context, 'busybox'));
  mkdirSync(join(context, 'deploy'));
  const interrupt = new AbortController();
  const errStream = Object.assign(new PassThrough(), { isTTY: false });
  const err = (text: string): void => void errStream.write(text);
  const terminal = { environment, err, errStream, interrupted: interrupt.signal };
  let found: Promise<Builder> | undefined;
  const builder = (): Promise<Builder> =>
    (found ??= findBuilder(terminal as unknown as Terminal, name));
  const requestFor = (
    build: Partial<ComposeBuild>,
    more: Partial<BuildRequest> = {},
  ): BuildRequest => ({
    tag: 'shop-web',
    build: { context, network: 'host', ...build },
    secrets: { token: { name: 'token', environment: 'TOKEN' } },
    environment: { TOKEN: 'hidden' },
    platforms: [`linux/${OWN}`],
    ...more,
  });
  const scratch = (): string => mkdtempSync(join(directory, 'build-'));
  return {
    interrupt,
    errStream,
    write: (path: string, text: string): void => writeFileSync(join(context, path), text),
    begin: async (build: Partial<ComposeBuild>): Promise<void> =>
      (await builder()).begin!(requestFor(build), scratch()),
    build: async (
      build: Partial<ComposeBuild>,
      more?: Partial<BuildRequest>,
    ): Promise<BuiltImage> => (await builder()).build(requestFor(build, more), scratch()),
  };
}

/** `setup` is called in each test. */
export function testBuilder(name: string, setup: () => BuilderSetup): void {
  it('gives an unchanged source the same digest, and a changed file one new layer', async () => {
    const { write, build } = createProject(name, setup());
    const steps = [
      'ARG WORDS',
      'RUN --mount=type=secret,id=token read t </run/secrets/token; [ "$t $WORDS" = "hidden a; b" ] && : >/ran',
      'COPY app /app',
      'HEALTHCHECK --interval=5s CMD true',
      'EXPOSE 80',
    ];
    write('deploy/Dockerfile', BASE + steps.join('\n'));
    write('app', '1');
    const section = {
      dockerfile: 'deploy/Dockerfile',
      args: { WORDS: 'a; b' },
      labels: { team: 'shop', tier: 'web' },
      secrets: [{ source: 'token' }],
    };
    const first = await build(section);
    assert.deepEqual(first.config?.Healthcheck, { Test: ['CMD-SHELL', 'true'], Interval: 5e9 });
    for (const { digest, content } of first.blobs) {
      assert.equal(
        blobOf(typeof content === 'string' ? readFileSync(content) : content).digest,
        digest,
      );
    }
    assert.equal((await build(section, { tag: 'other-web' })).digest, first.digest);
    write('app', '2');
    const changed = await build(section);
    assert.equal(changed.layers.filter((layer) => !first.layers.includes(layer)).length, 1);

    const same = await build(section, { earlier: changed.contents });
    assert.deepEqual([same.digest, same.layers, same.blobs], [changed.digest, changed.layers, []]);
    const partial = await build(section, { earlier: first.contents });
    assert.deepEqual([partial.digest, partial.contents], [changed.digest, changed.contents]);
    // Docker can only save all layers.
    assert.equal(partial.blobs.length, name === 'docker' ? changed.blobs.length : 3);
  });

  it('uses a build that was begun early, unless another one may have taken its name', async () => {
    const { write, begin, build } = createProject(name, setup());
    const section = { dockerfile_inline: `${BASE}COPY app /app\n` };
    write('app', '1');
    const [, first] = await Promise.all([begin(section), build(section)]);

    await begin(section);
    write('app', '2');
    assert.equal((await build(section, { earlier: first.contents })).digest, first.digest);

    await begin(section);
    write('app', '1');
    assert.equal((await build(section)).digest, first.digest);

    await begin({ dockerfile_inline: `${BASE}RUN exit 1` });
    assert.equal((await build(section)).digest, first.digest);
  });

  it('gives a variable the value of a changed argument, without a RUN after it', async () => {
    const { build } = createProject(name, setup());
    const dockerfile_inline = `${BASE}ARG VERSION\nENV VERSION=$VERSION\n`;
    for (const VERSION of ['1', '2']) {
      const { config } = await build({ dockerfile_inline, args: { VERSION } });
      assert.match(JSON.stringify(config), new RegExp(`"VERSION=${VERSION}"`));
    }
  });

  it('makes an index of two platforms', async () => {
    const { build } = createProject(name, setup());
    const platforms = ['linux/amd64', 'linux/arm64'];
    const { digest, blobs } = await build({ dockerfile_inline: BASE }, { platforms });
    const index = JSON.parse(blobs.find((blob) => blob.digest === digest)!.content.toString()) as {
      manifests: readonly { platform: { architecture: string } }[];
    };
    assert.deepEqual(
      index.manifests.map(({ platform }) => platform.architecture),
      ['amd64', 'arm64'],
    );
  });

  it('shows the output of a failed build, and names emulation for another architecture', async () => {
    const { build, errStream } = createProject(name, setup());
    const section = { dockerfile_inline: `${BASE}RUN echo $((40 + 2))nd; exit 1` };
    await assert.rejects(build(section), /failed to build shop-web for [a-z0-9/]+\.$/);
    assert.match(String(errStream.read()), /42nd/);
    await assert.rejects(build(section, { platforms: [`linux/${OTHER}`] }), /need emulation/);
  });

  it('shows the output on a terminal, and ends on an interrupt', async () => {
    const { build, errStream, interrupt } = createProject(name, setup());
    errStream.isTTY = true;
    errStream.on('data', (text) => String(text).includes('42nd') && interrupt.abort());
    // The step also ends when its output is closed, because a builder may leave its container behind.
    const section = { dockerfile_inline: `${BASE}RUN while echo $((40 + 2))nd; do sleep 1; done` };
    await assert.rejects(build(section), /Interrupted/);
  });
}
