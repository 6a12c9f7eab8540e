// What a build must know about its Dockerfile to work around the caches of builders.

import { existsSync, readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import type { ComposeBuild } from '../project.ts';
import { hashOf } from '../translate/names.ts';
import type { BuildRequest, BuildSection } from './build-command.ts';

/** Empty if the context is remote. */
function textOf({ context, dockerfile = 'Dockerfile', dockerfile_inline }: ComposeBuild): string {
  const path = resolve(context, dockerfile);
  return dockerfile_inline ?? (existsSync(path) ? readFileSync(path, 'utf8') : '');
}

export const isFromScratch = (build: ComposeBuild): boolean =>
  /^\s*FROM\s+scratch(\s|$)/im.test(textOf(build));

/**
 * Buildah's cache notices a changed argument only at a RUN, so `ENV VERSION=$VERSION` after the last one would keep its
 * old value. A label that depends on the arguments adds a step that is not cached.
 */
export function withArgumentLabel(request: BuildRequest): BuildRequest {
  const { environment } = request;
  const build: BuildSection = request.build;
  const lastSteps = textOf(build)
    .replaceAll(/\\\r?\n/g, ' ')
    .split(/^\s*FROM\s.*/im)
    .map((stage) => stage.split(/^\s*RUN\s.*/im).at(-1)!)
    .join('\n');
  const used = new Set([...lastSteps.matchAll(/\$\{?(\w+)/g)].map(([, name]) => name));
  const values = Object.entries(build.args ?? {})
    .filter(([name]) => used.has(name))
    .map(([name, value]) => `${name}=${value ?? environment[name]}`);
  if (values.length === 0) return request;
  const labels = { ...build.labels, 'skein.dev/build-arguments': hashOf(values.toSorted()) };
  return { ...request, build: { ...build, labels } };
}
