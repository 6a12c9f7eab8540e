// The type of an entry in the kind table: all that the API needs to serve a kind.

import type { StructuralSchema, WrittenSchema } from './custom/structural-schema.ts';
import type { FieldError } from './rules/field-errors.ts';
import type { KindId, KindName, KindNames, ObjectTypes } from './kinds.ts';
import type { ScalePaths } from './scale-paths.ts';
import type { SchemaVerdict } from './schema/schema-validation.ts';

/** The subresources that an object may have. */
export type SubresourceName =
  | 'approval'
  | 'attach'
  | 'binding'
  | 'ephemeralcontainers'
  | 'eviction'
  | 'exec'
  | 'finalize'
  | 'log'
  | 'portforward'
  | 'proxy'
  | 'resize'
  | 'scale'
  | 'status'
  | 'token';

/** The subresources through which a status is written. */
export type StatusSubresource = 'approval' | 'status';

/** The metadata fields that clients may set. */
export const CLIENT_METADATA = ['annotations', 'finalizers', 'labels', 'ownerReferences'] as const;
export type ClientMetadata = (typeof CLIENT_METADATA)[number];

/** The user who requests a change, as authenticated. */
export interface Requester {
  readonly name: string;
  readonly uid?: string;
  readonly groups: readonly string[];
  /** Other facts about the credentials, such as the id of the token. */
  readonly extra?: Readonly<Record<string, readonly string[]>>;
}

/** Null for an empty cell. */
export type Cell = string | number | boolean | null;

/** A column of `kubectl get`. */
export interface Column<K extends KindId> {
  readonly name: string;
  readonly type: 'string' | 'integer' | 'number' | 'boolean' | 'date';
  /** 'name' marks the column with the object's name. */
  readonly format?: string;
  /** 0 is always shown, others with `-o wide`. */
  readonly priority: number;
  readonly description: string;
  readonly cell: (object: Readonly<ObjectTypes[K]>, nowMs: number) => Cell;
}

/** The parts of an object that only their own subresource can change. */
export type PartName = 'ephemeralcontainers' | 'resize';

export interface PartStrategy<K extends KindId> {
  /** Returns a copy of `old` with this part taken from `given`; neither argument is changed. */
  readonly take: (given: Readonly<ObjectTypes[K]>, old: Readonly<ObjectTypes[K]>) => ObjectTypes[K];
  readonly validate: (
    next: Readonly<ObjectTypes[K]>,
    old: Readonly<ObjectTypes[K]>,
  ) => readonly FieldError[];
}

/** How objects of a kind are created and updated. Functions that change an object get a copy. */
export interface Strategy<K extends KindId> {
  /** Lists what is wrong with a metadata.name; empty when it is valid. */
  readonly nameProblems: (name: string) => readonly string[];
  /** Whether finalizers may be names without a domain. */
  readonly bareFinalizers?: boolean;
  /** Fills in the defaults of missing fields. */
  readonly setDefaults: (object: ObjectTypes[K]) => void;
  /** Validates a new object, or the new state of an existing one. */
  readonly validate: (object: ObjectTypes[K]) => readonly FieldError[];
  /** Validates the rules that apply only to a new object. */
  readonly validateCreate?: (object: ObjectTypes[K]) => readonly FieldError[];
  /** Checks that fields which cannot change have not changed. */
  readonly validateUpdate: (
    next: ObjectTypes[K],
    old: Readonly<ObjectTypes[K]>,
  ) => readonly FieldError[];
  /** Validates a status that is written through one of its subresources. */
  readonly validateStatus?: (
    next: ObjectTypes[K],
    old: Readonly<ObjectTypes[K]>,
  ) => readonly FieldError[];
  readonly parts?: Readonly<Record<PartName, PartStrategy<K>>>;
  /** Whether the object has a status that only the status subresource can write. */
  readonly hasStatus: boolean;
  /** Whether a create request may contain a status; by default it is dropped. */
  readonly keepsStatusOnCreate?: boolean;
  /** Whether an update must contain a resourceVersion; by default it replaces any version. */
  readonly needsRevision?: boolean;
  /** Whether changes of the spec raise metadata.generation. With `first`, new objects get 1 and it never changes. */
  readonly countsGenerations: boolean | 'first';
  /** Sets the fields of a new object that only the server decides, such as its initial status. */
  readonly prepareCreate?: (object: ObjectTypes[K], by: { readonly user?: Requester }) => void;
  /** Keeps the old values of fields that an update of the object may not change. */
  readonly prepareUpdate?: (
    next: ObjectTypes[K],
    old: Readonly<ObjectTypes[K]>,
    nowMs?: number,
  ) => void;
  /**
   * The metadata fields that a write of the status cannot change. By default it may change all of them, such as
   * labels.
   */
  readonly keptByStatus?: readonly ClientMetadata[];
  /**
   * Keeps the old values of fields that an update of the status may not change, and sets those that only the server
   * decides.
   */
  readonly prepareStatus?: (
    next: ObjectTypes[K],
    old: Readonly<ObjectTypes[K]>,
    by: { readonly subresource: StatusSubresource; readonly nowMs: number | undefined },
  ) => void;
}

/**
 * Another group or version of the API in which objects of a kind are served. Both conversions are pure, leave metadata
 * unchanged, and lose nothing that the other form can express.
 */
export interface OtherForm<K extends KindId> {
  readonly group: string;
  readonly version: string;
  /** The name of its definition in schema.generated.ts, or the schema itself. */
  readonly schema: string | ObjectSchema;
  /** Converts an object that matches the schema of this form into the stored form. */
  readonly toStored: (object: Readonly<Record<string, unknown>>) => ObjectTypes[K];
  /** Converts a stored object into this form. Bookmarks have nothing but metadata. */
  readonly fromStored: (object: Readonly<ObjectTypes[K]>) => Readonly<Record<string, unknown>>;
  /** Validates the rules that this form adds for a new object, beyond the rules of the kind. */
  readonly validateCreate?: (object: Readonly<ObjectTypes[K]>) => readonly FieldError[];
  /** Replaces the kind's `selectableFields` in this form. */
  readonly selectableFields: KindForm<K>['selectableFields'];
}

/** The value of a selectable field, or several that all match it. */
export type FieldValue = string | readonly string[];

/** The schema of a custom kind. */
export interface ObjectSchema {
  /** Returns a pruned and defaulted copy of the value. */
  readonly read: (given: unknown) => SchemaVerdict;
  /** The structural schema, without descriptions. */
  readonly structure: () => StructuralSchema;
  /** The schema with its descriptions, which are read again on each call. */
  readonly written: () => WrittenSchema;
}

/** How objects of a kind look and behave, for built-in and custom kinds alike. */
export interface KindForm<K extends KindId> {
  /** The name of its definition in schema.generated.ts, or the schema itself. */
  readonly schema: string | ObjectSchema;
  readonly subresources: readonly SubresourceName[];
  readonly columns: readonly Column<K>[];
  readonly strategy: Strategy<K>;
  /** The other groups or versions in which its objects are served. */
  readonly otherForms?: readonly OtherForm<K>[];
  /** The paths of the replica counts for the `scale` subresource, if they differ from a Deployment's. */
  readonly scale?: ScalePaths;
  /** The fields that field selectors can use besides metadata.name and metadata.namespace; a missing field is ''. */
  readonly selectableFields: Readonly<
    Record<string, (object: Readonly<ObjectTypes[K]>) => FieldValue>
  >;
}

/** A kind with its names in one group and version. */
export interface NamedKind<K extends KindId = KindId> extends KindForm<K> {
  readonly names: KindNames;
}

export interface KindDefinition<K extends KindName> extends NamedKind<K> {
  readonly names: KindNames & { readonly kind: K };
  readonly schema: string;
}
