// The paths of an object's desired and current replica counts, for the scale subresource.

import { isObject, setOwnField } from '../../runtime/index.ts';

type Path = readonly string[];

export interface ScalePaths {
  readonly wanted: Path;
  readonly present: Path;
  /** The selector of the replicas, as a string. */
  readonly selector?: Path;
}

/** The fields of a Deployment, and of most kinds. */
export const USUAL_SCALE: ScalePaths = {
  wanted: ['spec', 'replicas'],
  present: ['status', 'replicas'],
};

export const fieldAt = (object: unknown, path: Path): unknown =>
  path.reduce<unknown>(
    (value, name) => (isObject(value) && Object.hasOwn(value, name) ? value[name] : undefined),
    object,
  );

/** The text at a path; empty if the field is missing. */
export function textAt(object: unknown, path: Path): string {
  const value = fieldAt(object, path) ?? '';
  return typeof value === 'string' ? value : JSON.stringify(value);
}

/** A copy with this value at the path. The given object is not changed. */
export function withFieldAt(object: object, [name, ...rest]: Path, value: unknown): object {
  const copy: Record<string, unknown> = { ...object };
  const inner = Object.hasOwn(copy, name!) ? copy[name!] : undefined;
  const next = rest.length === 0 ? value : withFieldAt(isObject(inner) ? inner : {}, rest, value);
  setOwnField(copy, name!, next);
  return copy;
}
