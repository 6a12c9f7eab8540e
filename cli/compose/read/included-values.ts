// Secrets and configs with `environment` in an included project, which has env files of its own.

import type { YamlNode } from '../../../runtime/index.ts';
import type { Reader } from './files.ts';
import type { Variables } from './interpolation.ts';
import { child, entriesOf, mapChildren, textOf, withEntry, withoutEntry } from './tree.ts';

const KINDS = ['secrets', 'configs'];

/** Two included projects may give the same variable different values, so the place of the name counts too. */
const variableIdOf = (name: YamlNode): string => `${name.at} ${textOf(name)}`;

export function recordIncludedValues(
  { includedValues }: Reader,
  project: YamlNode,
  variables: Variables,
): void {
  for (const [, resource] of KINDS.flatMap((kind) => entriesOf(child(project, kind)))) {
    const name = child(resource, 'environment');
    const value = variables.get(textOf(name) ?? '');
    if (name !== undefined && value !== undefined) includedValues?.set(variableIdOf(name), value);
  }
}

/** Replaces `environment` with `content` where the main project lacks the variable. */
export function withIncludedValues(
  { includedValues }: Reader,
  root: YamlNode,
  variables: Variables,
): YamlNode {
  const resolve = (resource: YamlNode): YamlNode => {
    const name = child(resource, 'environment');
    if (name === undefined || variables.has(textOf(name) ?? '')) return resource;
    const value = includedValues?.get(variableIdOf(name));
    return value === undefined
      ? resource
      : withEntry(withoutEntry(resource, 'environment'), 'content', { ...name, value });
  };
  return mapChildren(root, (resources, kind) =>
    KINDS.includes(String(kind)) ? mapChildren(resources, resolve) : resources,
  );
}
