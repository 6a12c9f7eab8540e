// Moves the fields of an earlier client-side apply, by kubectl or by this program, to server-side apply.
//
//   managedFields   Update by the owner of the last-applied annotation --> Apply by kubectl
//
// Otherwise a field that is removed from the manifest would stay in the object, because its old manager still owns it.

import { parseJson } from '../../../runtime/index.ts';
import type { Client, Json } from '../../client/client.ts';
import { JSON_PATCH } from '../../client/api/collection.ts';

/** The annotation in which kubectl and skein store the last applied manifest. The server keeps it up to date. */
export const LAST_APPLIED = 'kubectl.kubernetes.io/last-applied-configuration';

/** kubectl and skein apply under the same field manager name, so that they do not conflict with each other. */
export const MANAGER = 'kubectl';

interface Entry {
  readonly manager?: string;
  readonly operation?: string;
  readonly apiVersion?: string;
  readonly subresource?: string;
  readonly fieldsV1?: Json;
}

interface Owned {
  readonly kind?: string;
  readonly metadata?: {
    readonly annotations?: Readonly<Record<string, string>>;
    readonly managedFields?: readonly Entry[];
    readonly resourceVersion?: string;
  };
}

const below = (fields: unknown, name: string): Json | undefined =>
  (fields as Json | undefined)?.[name] as Json | undefined;

const ownsAnnotation = ({ operation, subresource, fieldsV1 }: Entry): boolean =>
  operation === 'Update' &&
  subresource === undefined &&
  below(below(below(fieldsV1, 'f:metadata'), 'f:annotations'), `f:${LAST_APPLIED}`) !== undefined;

const isBranch = (fields: Json): boolean => Object.keys(fields).some((key) => key !== '.');

/**
 * Splits the fields of a managedFields entry into the applied fields, and the labels and annotations that were not
 * applied. The latter were set by other commands under the same manager name, and stay even if the manifest lacks them.
 */
function split(
  fields: Json,
  applied: unknown,
  maps: readonly string[],
  isNames = false,
): readonly [Json, Json] {
  const taken: Record<string, unknown> = {};
  const left: Record<string, unknown> = {};
  for (const [key, inner] of Object.entries(fields) as [string, Json][]) {
    const name = key.replace(/^f:/, '');
    const was = below(applied, name);
    if (isNames && key !== '.' && name !== LAST_APPLIED && was === undefined) left[key] = inner;
    else if (!isBranch(inner)) taken[key] = inner;
    else {
      const [mine, others] = split(inner, was, maps, maps.includes(name));
      taken[key] = mine;
      if (isBranch(others)) left[key] = others;
    }
  }
  return [taken, left];
}

const union = (one: Json, other: Json): Json => {
  const all: Record<string, unknown> = { ...one };
  for (const [key, inner] of Object.entries(other)) {
    all[key] = all[key] === undefined ? inner : union(all[key] as Json, inner as Json);
  }
  return all;
};

const lastApplied = (text: string | undefined): unknown => parseJson(text ?? '');

/** The new field managers. Undefined if there is nothing to take over. */
export function takenOver({ kind, metadata }: Owned): readonly Entry[] | undefined {
  const managers = metadata?.managedFields ?? [];
  const before = managers.filter(ownsAnnotation);
  if (before.length === 0) return undefined;
  const applied = lastApplied(metadata?.annotations?.[LAST_APPLIED]);
  const isMine = ({ manager, operation, subresource }: Entry): boolean =>
    manager === MANAGER && operation === 'Apply' && subresource === undefined;
  const known = managers.find(isMine);
  // A claim that was restored or undeleted has its class set, which can never be removed.
  const maps = ['labels', 'annotations', ...(kind === 'PersistentVolumeClaim' ? ['spec'] : [])];
  const parts = before.map((entry) => split(entry.fieldsV1 ?? {}, applied, maps));
  const fieldsV1 = parts.reduce((fields, [taken]) => union(fields, taken), known?.fieldsV1 ?? {});
  const mine = { ...(known ?? before[0]), manager: MANAGER, operation: 'Apply', fieldsV1 };
  const rest = before
    .map((entry, index) => ({ ...entry, fieldsV1: parts[index]![1] }))
    .filter((entry) => isBranch(entry.fieldsV1));
  const others = managers.filter((entry) => !isMine(entry) && !before.includes(entry));
  return [mine, ...rest, ...others];
}

/** Writes the new managers, unless the object has changed in the meantime. Returns the updated object. */
export async function takeOver<T extends Owned>(client: Client, path: string, live: T): Promise<T> {
  const managedFields = takenOver(live);
  if (managedFields === undefined) return live;
  return client.json<T>({
    method: 'PATCH',
    path,
    contentType: JSON_PATCH,
    body: [
      { op: 'replace', path: '/metadata/managedFields', value: managedFields },
      {
        op: 'replace',
        path: '/metadata/resourceVersion',
        value: live.metadata?.resourceVersion ?? '',
      },
    ],
  });
}
