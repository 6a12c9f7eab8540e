// The resourceVersion and the continue token of a merged list: one revision for each of its sources. Pure.
//
//   REVISION~zones.POSITION      an object in a watch starts with its own revision, so that it can be written back

import { z } from 'zod';
import { missingZoneSchema } from './missing-zones.ts';
import { parseObject } from './zone-client.ts';

export const VERSION_MARK = '~zones.';
/** The most sources of one list. */
export const SOURCES_LIMIT = 80;

const listSource = z.object({
  zone: z.string(),
  /** Empty for the whole zone. */
  namespace: z.string().regex(/^[a-z\d-]*$/),
  revision: z.string().regex(/^\d{0,20}$/),
});
/** One list in one zone. */
export type ListSource = z.infer<typeof listSource>;

const listPosition = z.object({
  stamp: z.string(),
  sources: z.array(listSource).max(SOURCES_LIMIT),
  missing: z.array(missingZoneSchema).max(SOURCES_LIMIT),
  /** In a continue token: the source that is read next, and that source's own token. */
  next: z.object({ at: z.int().nonnegative(), token: z.string() }).optional(),
});
export type ListPosition = z.infer<typeof listPosition>;

export const printPosition = (position: ListPosition, revision = ''): string =>
  revision + VERSION_MARK + Buffer.from(JSON.stringify(position)).toString('base64url');

/** Undefined for the version or the token of a single zone. */
export function parsePosition(text: string): ListPosition | undefined {
  const [, encoded = ''] = text.split(VERSION_MARK);
  return listPosition.safeParse(parseObject(Buffer.from(encoded, 'base64url').toString())).data;
}

/** The resourceVersion that an object has in its own zone. */
export const ownVersion = (version: string): string => version.split(VERSION_MARK)[0]!;

/** A revision that another zone has sent; empty if it is none. */
export const revisionIn = (value: unknown): string =>
  listSource.shape.revision.safeParse(value).data ?? '';
