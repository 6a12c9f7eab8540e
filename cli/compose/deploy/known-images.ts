// The project's record of its images. It keeps a tag at one digest until that is pulled again, as a Docker host does.

import { parseDurationMs } from '../../../runtime/index.ts';
import { isDeepStrictEqual } from 'node:util';
import type { ComposeService } from '../project.ts';
import type { ServiceImage } from '../translate/service-image.ts';
import type { ProjectObjects } from './project-objects.ts';
import { readRecords, recordMetadata, writeRecord } from './project-records.ts';
import type { BuildContents } from '../build/builder.ts';
import { COMPOSE_DURATION } from '../read/units.ts';

export interface KnownImage extends ServiceImage {
  readonly resolvedAtMs: number;
  /** For a pending build: it had arguments that the file lacks, so another build would give another image. */
  readonly hasOwnArguments?: true;
  /** For a service's last build: what the next one need not export again. */
  readonly contents?: BuildContents;
}

/** By the name in the Compose file. A built image is listed under its own name. */
export type KnownImages = ReadonlyMap<string, KnownImage>;

const IMAGES_LIMIT = 200;
const INTERVALS: Readonly<Record<string, string>> = { always: '0s', daily: '1d', weekly: '1w' };

/** Whether `pull_policy` asks for another pull of a known image. */
export function isPullDue(
  { pull_policy: policy = '' }: ComposeService,
  { resolvedAtMs }: KnownImage,
  nowMs: number,
): boolean {
  const interval = INTERVALS[policy] ?? /^every_(.+)/.exec(policy)?.[1];
  if (interval === undefined) return false;
  const intervalMs = parseDurationMs(interval, COMPOSE_DURATION) ?? 0;
  return intervalMs === 0 || nowMs - resolvedAtMs >= intervalMs;
}

export async function readKnownImages(objects: ProjectObjects): Promise<KnownImages> {
  const [record = {}] = await readRecords<Record<string, KnownImage>>(objects, 'images');
  return new Map(Object.entries(record));
}

/** Adds these images to the record. When it is full, the images that were added longest ago leave it. */
export async function rememberImages(objects: ProjectObjects, added: KnownImages): Promise<void> {
  if (added.size === 0) return;
  const known = [...(await readKnownImages(objects))];
  const recent = new Map(known.slice(-IMAGES_LIMIT / 2));
  if ([...added].every(([name, image]) => isDeepStrictEqual(recent.get(name), image))) return;
  const others = known.filter(([name]) => !added.has(name));
  const entries = [...others, ...added].slice(-IMAGES_LIMIT);
  await writeRecord(objects, recordMetadata(objects, 'images'), Object.fromEntries(entries));
}

/** No image has a name with a space. */
const PENDING = 'built for ';

export const lastBuildKey = (key: string): string => `last build of ${key}`;

/** The images that `compose build` or `run` has built and no deployment has replaced, by the key of the service. */
export async function readPendingBuilds(objects: ProjectObjects): Promise<KnownImages> {
  const entries = [...(await readKnownImages(objects))].filter(([key]) => key.startsWith(PENDING));
  return new Map(entries.map(([key, image]) => [key.slice(PENDING.length), image]));
}

export function rememberBuilds(
  objects: ProjectObjects,
  built: ReadonlyMap<string, ServiceImage>,
  facts: Pick<KnownImage, 'hasOwnArguments'> = {},
): Promise<void> {
  const resolvedAtMs = objects.client.clock.wallMs();
  return rememberImages(
    objects,
    new Map([...built].map(([key, { name }]) => [PENDING + key, { name, resolvedAtMs, ...facts }])),
  );
}

/** Without `keys`, those of all services. */
export async function forgetBuilds(
  objects: ProjectObjects,
  keys?: readonly string[],
): Promise<void> {
  const all = [...(await readKnownImages(objects))];
  const remaining = all.filter(
    ([key]) => !key.startsWith(PENDING) || keys?.includes(key.slice(PENDING.length)) === false,
  );
  if (remaining.length < all.length)
    await writeRecord(objects, recordMetadata(objects, 'images'), Object.fromEntries(remaining));
}
