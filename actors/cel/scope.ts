// The scope of a CEL expression: its variables, and the functions of its libraries.

import type { Names } from './checking/checker.ts';
import { KUBERNETES } from './library/kubernetes.ts';
import type { Library } from './library/library.ts';
import type { Overload } from './library/signature.ts';
import type { MacroName } from './syntax/macros.ts';
import type { Grammar } from './syntax/parser.ts';
import {
  BOOL,
  BYTES,
  DOUBLE,
  DURATION,
  DYN,
  INT,
  listOf,
  mapOf,
  NULL,
  opaque,
  STRING,
  TIMESTAMP,
  UINT,
} from './value-type.ts';
import type { ObjectType, ValueType } from './value-type.ts';

export interface Scope {
  /** Variables with their types. */
  readonly variables: Readonly<Record<string, ValueType>>;
  /** Default: the libraries of Kubernetes 1.37. An older release has a shorter list. */
  readonly libraries?: readonly Library[];
  /** Looks up the object types that an expression may construct: `Object{spec: ...}`. */
  readonly objectType?: (name: string) => ObjectType | undefined;
  /** The required result type of the expression. */
  readonly result?: ValueType;
  /** The CEL container: the namespace in which names are resolved first, such as `a.b`. */
  readonly container?: string;
  /** Whether lists and maps may mix types: `[1, 'a']`. Kubernetes does not allow it. */
  readonly mayMix?: boolean;
  /** Whether field names may be quoted with backticks, as in a.`b-c`. Kubernetes does not enable this. */
  readonly quotedNames?: boolean;
}

const TYPES: ReadonlyMap<string, ValueType> = new Map<string, ValueType>([
  ['bool', BOOL],
  ['bytes', BYTES],
  ['double', DOUBLE],
  ['int', INT],
  ['uint', UINT],
  ['string', STRING],
  ['null_type', NULL],
  ['list', listOf(DYN)],
  ['map', mapOf(DYN, DYN)],
  ['type', { kind: 'type' }],
  ['google.protobuf.Timestamp', TIMESTAMP],
  ['google.protobuf.Duration', DURATION],
]);

interface Functions {
  readonly overloads: ReadonlyMap<string, readonly Overload[]>;
  readonly macros: ReadonlySet<MacroName>;
  readonly types: ReadonlyMap<string, ValueType>;
}

const functionsBySet = new WeakMap<readonly Library[], Functions>();

function functionsOf(libraries: readonly Library[]): Functions {
  return functionsBySet.getOrInsertComputed(libraries, () => {
    const overloads = Map.groupBy(
      libraries.flatMap((library) => library.overloads()),
      (overload) => overload.name,
    );
    const types = libraries.flatMap((library) => library.types ?? []);
    return {
      overloads,
      macros: new Set(libraries.flatMap((library) => library.macros ?? [])),
      types: new Map([...TYPES, ...types.map((name) => [name, opaque(name)] as const)]),
    };
  });
}

export const grammarOf = ({ libraries = KUBERNETES, quotedNames = false }: Scope): Grammar => ({
  macros: functionsOf(libraries).macros,
  quotedNames,
});

export function namesOf(scope: Scope): Names {
  const { variables, libraries = KUBERNETES, container = '' } = scope;
  const { overloads, types } = functionsOf(libraries);
  const objectType = scope.objectType ?? (() => undefined);
  return {
    container,
    objectType,
    overloads: (name) => overloads.get(name),
    type: (name) => types.get(name) ?? objectType(name),
    variable: (name) => (Object.hasOwn(variables, name) ? variables[name] : undefined),
  };
}
