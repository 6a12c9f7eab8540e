// The table of kinds at a view's revision: the built-in kinds, and those of its CustomResourceDefinitions.

import type { KeyValue } from '../../../consensus/index.ts';
import { customKindsOf } from '../../kinds/custom/custom-kinds.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { builtInKinds, servedKindsOf } from '../../kinds/served-kinds.ts';
import type { ServedKind, ServedKinds } from '../../kinds/served-kinds.ts';
import { parseStored } from './object-codec.ts';

type Definition = Stored<'CustomResourceDefinition'>;

interface DefinedKinds {
  readonly modRevision: number;
  readonly kinds: readonly ServedKind[];
  readonly head: Definition;
}

export interface KindsInView {
  /** The served kinds. Returns the same object until a CustomResourceDefinition changes. */
  readonly get: () => ServedKinds;
  /** The definitions without their schemas. */
  readonly heads: () => readonly Definition[];
  /** Call when a definition is created, changed or deleted. */
  readonly changed: () => void;
}

/** The frequently read parts of a definition: names, versions and status. */
function headOf({ metadata, spec, ...rest }: Definition): Definition {
  const { managedFields: _, ...known } = metadata;
  const versions = spec.versions.map(({ name, served, storage }) => ({ name, served, storage }));
  return { ...rest, metadata: known, spec: { ...spec, versions } };
}

/** `definitions` are the texts of all definitions, in the order of their keys. */
export function createKindsInView(definitions: () => readonly KeyValue[]): KindsInView {
  let defined = new Map<string, DefinedKinds>();
  let present: { readonly table: ServedKinds; readonly heads: readonly Definition[] } | undefined;

  /** The kinds of a definition are cached until it changes, and so are its compiled schemas. */
  const definedBy = (kv: KeyValue): DefinedKinds => {
    const known = defined.get(kv.key);
    if (known?.modRevision === kv.modRevision) return known;
    const read = (): Definition => parseStored(kv) as Definition;
    const definition = read();
    const kinds = customKindsOf(definition, kv.modRevision, read);
    return { modRevision: kv.modRevision, kinds, head: headOf(definition) };
  };

  const now = (): NonNullable<typeof present> => {
    if (present !== undefined) return present;
    defined = new Map(definitions().map((kv) => [kv.key, definedBy(kv)]));
    const all = [...defined.values()];
    const custom = all.flatMap(({ kinds }) => kinds);
    const table =
      custom.length === 0 ? builtInKinds : servedKindsOf([...builtInKinds.all, ...custom]);
    present = { table, heads: all.map(({ head }) => head) };
    return present;
  };

  return {
    get: () => now().table,
    heads: () => now().heads,
    changed: () => {
      present = undefined;
    },
  };
}
