// Looks up the Kubernetes schema: the fields of a definition, and how its lists merge.

import { OWN_DEFINITIONS } from './own-definitions.ts';
import { DEFINITIONS as DERIVED } from './schema.generated.ts';

const DEFINITIONS = { ...DERIVED, ...OWN_DEFINITIONS };

export interface SchemaField {
  /** A scalar type or the name of a definition; for a list or map, the type of its items. */
  readonly type: string;
  readonly shape: 'one' | 'list' | 'map';
  readonly required: boolean;
  /** Whether false, 0 or '' means the same as a missing field. */
  readonly omitsZero: boolean;
  readonly listType: 'atomic' | 'set' | 'map';
  /** The fields that identify an item in a list of type map. */
  readonly listKeys: readonly string[];
  /** For strategic merge patches. */
  readonly patchStrategies: readonly ('merge' | 'replace' | 'retainKeys')[];
  /** The field that identifies an item in a strategic merge; absent for lists of scalars. */
  readonly mergeKey?: string;
  /** Server-side apply replaces the object as a whole. */
  readonly atomic: boolean;
}

export type SchemaFields = ReadonlyMap<string, SchemaField>;

const parsed = new Map<string, SchemaFields>();

/** The fields of a definition such as `core.v1.PodSpec`; undefined for scalars and unknown names. */
export function schemaFields(definition: string): SchemaFields | undefined {
  const known = parsed.get(definition);
  if (known !== undefined) return known;
  const texts = Object.hasOwn(DEFINITIONS, definition) ? DEFINITIONS[definition] : undefined;
  if (texts === undefined) return undefined;
  const fields = new Map(
    Object.entries(texts).map(([name, text]) => [name, parseField(text)] as const),
  );
  parsed.set(definition, fields);
  return fields;
}

/** The names of all definitions, for documents that publish them. */
export const schemaDefinitions = (): readonly string[] => Object.keys(DEFINITIONS);

/** Parses the notation that scripts/derive-schema.mjs explains. */
function parseField(text: string): SchemaField {
  const [head, ...words] = text.split(' ');
  const [, type, shape, mark] = /^(.+?)(\[\]|\{\})?([!?])?$/.exec(head!)!;
  const attributes = new Map(words.map((word) => word.split('=') as [string, string]));
  const list = attributes.get('list') ?? 'atomic';
  const mergeKey = attributes.get('key');
  return {
    type: type!,
    shape: shape === '[]' ? 'list' : shape === '{}' ? 'map' : 'one',
    required: mark === '!',
    omitsZero: mark === '?',
    listType: list.startsWith('map:') ? 'map' : (list as 'atomic' | 'set'),
    listKeys: list.startsWith('map:') ? list.slice('map:'.length).split(',') : [],
    patchStrategies: (attributes.get('patch')?.split(',') ?? []) as SchemaField['patchStrategies'],
    ...(mergeKey === undefined ? {} : { mergeKey }),
    atomic: attributes.get('map') === 'atomic',
  };
}
