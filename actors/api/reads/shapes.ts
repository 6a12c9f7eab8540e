// Converts objects to the form that the client accepts: whole, as rows of a Table, or metadata only.

import type { Column } from '../../kinds/kind-definition.ts';
import type { KindName, KubernetesObject, ObjectTypes } from '../../kinds/kinds.ts';
import { asServed, type ServedKind } from '../../kinds/served-kinds.ts';
import type { Form } from '../request/accept.ts';
import { unreachable } from '../../../runtime/index.ts';
import { badRequest } from '../status.ts';

/** How much of its object each row of a Table contains. */
export type IncludeObject = 'None' | 'Metadata' | 'Object';

/** The form in which a request's objects are returned. */
export interface Presentation extends Form {
  readonly include: IncludeObject;
  /** For the ages in tables. */
  readonly nowMs: number;
}

export interface ListMetadata {
  readonly resourceVersion: string;
  readonly continue?: string;
  readonly remainingItemCount?: number;
}

/** The parameter includeObject; the default is Metadata, as in Kubernetes. */
export function includeObject(query: URLSearchParams): IncludeObject {
  const given = query.get('includeObject') ?? '';
  if (given === '') return 'Metadata';
  if (given === 'None' || given === 'Metadata' || given === 'Object') return given;
  throw badRequest(
    `invalid includeObject ${JSON.stringify(given)}: it must be None, Metadata or Object`,
  );
}

const partial = (object: KubernetesObject): unknown => ({
  kind: 'PartialObjectMetadata',
  apiVersion: 'meta.k8s.io/v1',
  metadata: object.metadata ?? {},
});

function rowObject(
  definition: ServedKind,
  object: KubernetesObject,
  include: IncludeObject,
): unknown {
  if (include === 'None') return undefined;
  return include === 'Object' ? asServed(definition, object) : partial(object);
}

const columnDefinition = (column: Column<KindName>): unknown => ({
  name: column.name,
  type: column.type,
  format: column.format ?? '',
  description: column.description,
  priority: column.priority,
});

/** The parts of a list: everything except its items, the field for the items, and the form of each item. */
export interface ListShape {
  readonly head: {
    readonly kind: string;
    readonly apiVersion: string;
    readonly metadata: ListMetadata;
    readonly columnDefinitions?: readonly unknown[];
  };
  readonly field: 'items' | 'rows';
  readonly item: (object: KubernetesObject) => unknown;
}

/** Converts one object. */
export function presentObject(
  definition: ServedKind,
  object: KubernetesObject,
  presentation: Presentation,
): unknown {
  if (presentation.shape === 'object') return asServed(definition, object);
  if (presentation.shape === 'partial-metadata') return partial(object);
  const resourceVersion = object.metadata?.resourceVersion ?? '';
  return presentList(definition, [object], { resourceVersion }, presentation);
}

/** Converts a list of objects. */
export function presentList(
  definition: ServedKind,
  objects: readonly KubernetesObject[],
  metadata: ListMetadata,
  presentation: Presentation,
): unknown {
  const { head, field, item } = listShape(definition, metadata, presentation);
  return { ...head, [field]: objects.map(item) };
}

/** How the parts of a list are built. */
export function listShape(
  definition: ServedKind,
  metadata: ListMetadata,
  { shape, include, nowMs }: Presentation,
): ListShape {
  const { group, version, kind } = definition.names;
  const { columns } = definition;
  switch (shape) {
    case 'table':
      return {
        head: {
          kind: 'Table',
          apiVersion: 'meta.k8s.io/v1',
          metadata,
          columnDefinitions: columns.map(columnDefinition),
        },
        field: 'rows',
        item: (object) => ({
          cells: columns.map(({ cell }) => cell(object as ObjectTypes[KindName], nowMs)),
          object: rowObject(definition, object, include),
        }),
      };
    case 'partial-metadata':
      return {
        head: { kind: 'PartialObjectMetadataList', apiVersion: 'meta.k8s.io/v1', metadata },
        field: 'items',
        item: partial,
      };
    case 'object':
      return {
        head: {
          kind: `${kind}List`,
          apiVersion: group === '' ? version : `${group}/${version}`,
          metadata,
        },
        field: 'items',
        item: (object) => asServed(definition, object),
      };
    default:
      return unreachable(shape);
  }
}
