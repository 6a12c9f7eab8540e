// The names and labels of a Compose project's objects.

import { createHash } from 'node:crypto';
import type { ObjectMeta } from 'kubernetes-types/meta/v1.d.ts';
import {
  COMPOSE_PROJECT_LABEL,
  COMPOSE_REVISION_LABEL,
  COMPOSE_SERVICE_LABEL,
} from '../../../actors/index.ts';

export const PROJECT_LABEL: string = COMPOSE_PROJECT_LABEL;
export const SERVICE_LABEL: string = COMPOSE_SERVICE_LABEL;
export const REVISION_LABEL: string = COMPOSE_REVISION_LABEL;

/** Marks what a deployment stores about the project itself: its images, its versions and its registry login. */
export const RECORD_LABEL = 'skein.dev/compose-record';

/** Leaves room for suffixes within the 63 characters of a DNS label. */
const NAME_LIMIT = 40;

export const hashOf = (value: unknown): string =>
  createHash('sha256').update(JSON.stringify(value)).digest('hex').slice(0, 10);

/** Whether a Kubernetes Service can have this name. */
export const isServiceName = (text: string): boolean =>
  /^[a-z]([-a-z0-9]{0,61}[a-z0-9])?$/.test(text);

/** The closest valid Kubernetes name: `my_db` becomes `my-db`. */
export function objectName(text: string): string {
  const plain = text
    .toLowerCase()
    .replaceAll(/[^-a-z0-9]+/g, '-')
    .replaceAll(/^-+|-+$/g, '');
  const name = /^[a-z]/.test(plain) ? plain : `x${plain}`;
  return name.length <= NAME_LIMIT ? name : `${name.slice(0, NAME_LIMIT - 10)}${hashOf(text)}`;
}

/** A name that the user chose in the cluster, such as that of an external volume, stays as it is if it is valid. */
export const existingName = (text: string): string =>
  /^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$/.test(text) ? text : objectName(text);

export const selectorOf = (project: string, service?: string): Record<string, string> => ({
  [PROJECT_LABEL]: objectName(project),
  ...(service !== undefined && { [SERVICE_LABEL]: service }),
});

interface Owner {
  readonly project: { readonly model: { readonly name: string } };
  readonly namespace: string;
  /** The service, unless the object belongs to the whole project. */
  readonly name?: string;
}

export const metadataOf = (owner: Owner, name: string): ObjectMeta & { readonly name: string } => ({
  name,
  namespace: owner.namespace,
  labels: selectorOf(owner.project.model.name, owner.name),
});

/** The object without its undefined fields, empty lists and empty objects. */
export const compact = <T extends object>(object: {
  readonly [K in keyof T]: T[K] | undefined;
}): T =>
  Object.fromEntries(
    Object.entries(object).filter(
      ([, value]) =>
        value !== undefined && (typeof value !== 'object' || Object.keys(value ?? {}).length > 0),
    ),
  ) as T;
