// Begins the first build of a deployment at once, while the lock is taken and other images are pulled.

import { rmSync } from 'node:fs';
import type { OperationContext } from '../../client/session.ts';
import { makeScratchDirectory } from '../../shell/scratch-directory.ts';
import type { Terminal } from '../../shell/terminal.ts';
import { findBuilder, type Builder } from '../build/builder.ts';
import type { DeployOptions } from './deploy-project.ts';
import { architecturesOf, buildRequestOf } from './images.ts';
import { firstBuiltService } from './project-images.ts';

/**
 * `wanted` is the value of `--builder`. The output and the failure of the early build appear when `work` asks for the
 * builder. If it never does, the build is ended.
 */
export async function withEarlyBuild<Result>(
  { client, terminal }: OperationContext,
  { project, draft, prefersBuild }: Pick<DeployOptions, 'project' | 'draft' | 'prefersBuild'>,
  wanted: string | undefined,
  work: (getBuilder: () => Promise<Builder>) => Promise<Result>,
): Promise<Result> {
  const key = firstBuiltService(project, prefersBuild);
  // An early build that ends too soon is repeated, from the builder's cache.
  if (key === undefined || project.model.services[key]!.build!['no_cache'] === true)
    return work(() => findBuilder(terminal, wanted));
  const ended = new AbortController();
  let heldOutput: string | undefined = '';
  const holding: Terminal = {
    ...terminal,
    interrupted: AbortSignal.any([terminal.interrupted, ended.signal]),
    err: (text) => (heldOutput === undefined ? terminal.err(text) : void (heldOutput += text)),
  };
  const directory = makeScratchDirectory('skein-build-');
  const found = findBuilder(holding, wanted);
  let building: Promise<void> | undefined;
  void Promise.all([
    found,
    architecturesOf({ client, namespace: draft.namespace }, draft.zones.length > 0),
  ])
    .then(([builder, architectures]) => {
      if (heldOutput !== undefined && !ended.signal.aborted)
        building = builder.begin?.(buildRequestOf(project, key, architectures), directory);
    })
    // `work` asks for both again, and reports why it gets none.
    .catch(() => undefined);
  try {
    return await work(() => {
      if (heldOutput) terminal.err(heldOutput);
      heldOutput = undefined;
      return found;
    });
  } finally {
    ended.abort();
    await building;
    rmSync(directory, { recursive: true, force: true });
  }
}
