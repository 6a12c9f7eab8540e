// The build that `skein deploy` begins before it has the project's lock.

import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import type { OperationContext } from '../../../cli/client/session.ts';
import { withEarlyBuild } from '../../../cli/compose/deploy/early-build.ts';
import { buildRequestOf } from '../../../cli/compose/deploy/images.ts';

type Options = Parameters<typeof withEarlyBuild>[1];

describe('an early build', () => {
  let directory: string;
  beforeEach(() => void (directory = mkdtempSync(join(tmpdir(), 'skein-early-'))));
  afterEach(() => rmSync(directory, { recursive: true }));

  /** The builder runs `script` for a build. */
  function setUp(script: string) {
    const program = `#!/bin/sh\n[ $1 = info ] && exit\n: > ${directory}/begun\n${script}\n`;
    writeFileSync(join(directory, 'buildah'), program, { mode: 0o755 });
    const printed: string[] = [];
    const terminal = {
      environment: { PATH: `${directory}:/usr/bin:/bin` },
      interrupted: new AbortController().signal,
      errStream: { isTTY: true },
      err: (text: string) => void printed.push(text),
    };
    const nodes = [{ metadata: { labels: { 'kubernetes.io/arch': 'arm64' } } }];
    const client = { api: { nodes: { list: async () => nodes } } };
    const build = { context: directory, dockerfile_inline: 'FROM scratch' };
    const options = {
      project: { model: { name: 'shop', services: { web: { build } } }, environment: {} },
      draft: { namespace: 'shop', zones: [] },
      prefersBuild: true,
    } as unknown as Options;
    return { context: { client, terminal } as unknown as OperationContext, options, printed };
  }

  async function hasBegun(): Promise<void> {
    while (!existsSync(join(directory, 'begun'))) await delay(5);
  }

  it('shows its output and its failure when the deployment needs the image', async () => {
    const { context, options, printed } = setUp('echo no such step; exit 1');
    const deployment = withEarlyBuild(context, options, 'buildah', async (getBuilder) => {
      await hasBegun();
      assert.deepEqual(printed, []);
      return (await getBuilder()).build(
        buildRequestOf(options.project, 'web', ['arm64']),
        directory,
      );
    });
    await assert.rejects(deployment, /buildah failed to build shop-web for linux\/arm64/);
    assert.equal(printed.join(''), 'no such step\n');
  });

  it('ends without any output if the deployment fails before', async () => {
    const { context, options, printed } = setUp('echo step 1; exec sleep 600');
    const deployment = withEarlyBuild(context, options, 'buildah', async () => {
      await hasBegun();
      throw new Error('forbidden');
    });
    await assert.rejects(deployment, /forbidden/);
    assert.deepEqual(printed, []);
  });
});
