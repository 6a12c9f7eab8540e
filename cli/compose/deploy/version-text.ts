// How the versions of a project are shown: by their commits and their images.

import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { runProgram } from '../../../runtime/index.ts';
import { imagesOf, type Version } from './versions.ts';
import { isBuiltImage } from './images.ts';

const GIT_TIMEOUT_MS = 5_000;

const isInRepository = (directory: string): boolean =>
  existsSync(join(directory, '.git')) ||
  (dirname(directory) !== directory && isInRepository(dirname(directory)));

/** Undefined without Git, or outside a repository. */
export async function commitOf(directory: string): Promise<string | undefined> {
  if (!isInRepository(directory)) return undefined;
  const args = ['describe', '--always', '--dirty', '--exclude=*'];
  const described = await runProgram('git', args, { cwd: directory, timeoutMs: GIT_TIMEOUT_MS });
  return described.ok ? described.value.trim() : undefined;
}

/** A built image without its repository, and a digest with its first digits. */
const shortImage = (image: string): string =>
  isBuiltImage(image)
    ? `built:${image.split(':').at(-1)!.slice(0, 12)}`
    : image.replace(/(@sha256:.{12}).*/, '$1');

/** The images that differ from those of `other`, or all without it. */
export function imagesText(version: Version, other?: Version): string {
  const known = other && imagesOf(other);
  return [...imagesOf(version)]
    .filter(([key, image]) => known?.get(key) !== image)
    .map(([key, image]) => `${key}=${shortImage(image)}`)
    .join(' ');
}
