// Reads and makes metadata: names, owners and timestamps.

import type { ObjectMeta, OwnerReference } from 'kubernetes-types/meta/v1.d.ts';
import type { Random } from '../../../runtime/index.ts';
import type { KubernetesObject } from '../kinds.ts';

/** The characters that Kubernetes uses: they cannot spell words or be mistaken for each other. */
const SUFFIX_CHARACTERS = 'bcdfghjklmnpqrstvwxz2456789';
const SUFFIX_LENGTH = 5;
/** How many characters of generateName are kept, so that the name fits a DNS label. */
const GENERATE_NAME_LIMIT = 63 - SUFFIX_LENGTH;

/** Five random characters that make a generated name unique. */
export function randomNameSuffix(random: Random): string {
  let suffix = '';
  while (suffix.length < SUFFIX_LENGTH) {
    suffix += SUFFIX_CHARACTERS[random.integer(SUFFIX_CHARACTERS.length)]!;
  }
  return suffix;
}

/** Combines generateName and a suffix. */
export const generatedName = (generateName: string, suffix: string): string =>
  generateName.slice(0, GENERATE_NAME_LIMIT) + suffix;

/** RFC 3339 has no later time, and a grace period may last forever. */
const LAST_TIME_MS = Date.UTC(9999, 11, 31);

/** RFC 3339 in whole seconds, as used in metadata.creationTimestamp. */
export const timestamp = (wallMs: number): string =>
  new Date(Math.min(wallMs, LAST_TIME_MS)).toISOString().slice(0, -'.000Z'.length) + 'Z';

/** Milliseconds since the epoch; undefined when the time is missing or invalid. */
export function parseTimestamp(text: string | undefined): number | undefined {
  const parsed = text === undefined ? Number.NaN : Date.parse(text);
  return Number.isNaN(parsed) ? undefined : parsed;
}

/** The reference to the owner that controls this object. */
export const controllerOf = (object: {
  readonly metadata?: Pick<ObjectMeta, 'ownerReferences'>;
}): OwnerReference | undefined =>
  object.metadata?.ownerReferences?.find((owner) => owner.controller === true);

/** Namespace and name, such as `default/web`; only the name for kinds without a namespace. */
export const qualifiedName = ({ metadata }: KubernetesObject): string =>
  metadata?.namespace === undefined || metadata.namespace === ''
    ? (metadata?.name ?? '')
    : `${metadata.namespace}/${metadata.name ?? ''}`;
