// Collects the paths of one OpenAPI document, and every definition that they refer to.

import type { GroupVersionKind } from '../../admission/admission-request.ts';
import type { Pace } from '../../../runtime/index.ts';
import type { GroupVersion } from '../discovery/catalog.ts';
import type { JsonObject } from '../request/json-object.ts';
import { customSchema } from './custom-schemas.ts';
import { definitionOf, publishedName } from './definition-names.ts';
import { pathsOf, type Path } from './operations.ts';
import type { Dialect } from './schemas.ts';
import { definitionSchema, listSchema, referencesOf, SCALAR_SCHEMAS } from './schemas.ts';

/** A named part of a document, built when it is needed. */
export interface Entry<T> {
  readonly name: string;
  /** Whether the entry belongs to a custom kind. */
  readonly isCustom: boolean;
  readonly make: () => T;
}

export interface Contents {
  readonly paths: readonly Path[];
  readonly definitions: readonly Entry<JsonObject>[];
}

/** Kinds that all groups share. */
const SHARED: ReadonlyMap<string, GroupVersionKind> = new Map([
  ['meta.v1.DeleteOptions', { group: '', version: 'v1', kind: 'DeleteOptions' }],
  ['meta.v1.Status', { group: '', version: 'v1', kind: 'Status' }],
]);

/** The contents for all served resources in these groups and versions. */
export async function contentsOf(
  dialect: Dialect,
  catalog: readonly GroupVersion[],
  pace: Pace,
): Promise<Contents> {
  const paths: Path[] = [];
  const custom = new Map<string, () => JsonObject>();
  for (const resource of catalog.flatMap(({ resources }) => resources)) {
    const { group, version, kind: name, customSchema: schema } = resource;
    if (schema !== undefined) {
      const kind = { group, version, kind: name };
      const make = (): JsonObject => customSchema(dialect, schema.written(), kind);
      custom.set(definitionOf(kind, true), make);
    }
    paths.push(...pathsOf(resource));
    await pace.rest();
  }
  const kinds = new Map(SHARED);
  const lists = new Map<string, () => JsonObject>();
  const wanted = new Set<string>();
  for (const operation of paths.flatMap(({ operations }) => operations)) {
    const { kind, definition, action, answer, body } = operation;
    kinds.set(definition, kind);
    wanted.add(definition);
    if (action === 'list') {
      const listKind = { ...kind, kind: `${kind.kind}List` };
      lists.set(`${definition}List`, () => listSchema(dialect, definition, listKind));
      wanted.add('meta.v1.ListMeta');
    } else if (answer !== undefined) wanted.add(answer);
    if (body !== undefined) wanted.add(body);
  }
  // The loop also visits elements that are added to the set meanwhile.
  for (const definition of wanted) {
    if (custom.has(definition)) wanted.add('meta.v1.ObjectMeta');
    for (const inner of referencesOf(definition)) wanted.add(inner);
    await pace.rest();
  }
  const makers = [...wanted].map((definition): readonly [string, () => JsonObject] => {
    const kind = kinds.get(definition);
    return [
      definition,
      custom.get(definition) ??
        (() =>
          SCALAR_SCHEMAS[dialect][definition] ??
          definitionSchema(dialect, definition, kind === undefined ? [] : [kind])),
    ];
  });
  const definitions = [...makers, ...lists]
    .map(([definition, make]) => ({
      name: publishedName(definition)!,
      isCustom: custom.has(definition.replace(/List$/, '')) || custom.has(definition),
      make,
    }))
    .sort((left, right) => (left.name < right.name ? -1 : 1));
  return { paths, definitions };
}
