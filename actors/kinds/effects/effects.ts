// The types of the tables that record which component of a peer acts on which field.

/**
 * A folder below actors/. `kinds` is for fields that defaults and validation handle. `clients` is for fields that only
 * users and their programs read.
 */
export type Component =
  | 'admission'
  | 'api'
  | 'clients'
  | 'kinds'
  | 'node/containers'
  | 'node/routing'
  | 'node/storage'
  | 'objects'
  | 'zone/pki'
  | 'zone/health'
  | 'zone/batch'
  | 'zone/federation'
  | 'zone/routing'
  | 'zone/replication'
  | 'zone/scheduling'
  | 'zone/storage';

/** A field that is checked and stored, and then has no effect. */
export interface Idle {
  /** Describes what Skein does instead, for the warning and for docs/reference/kubernetes.md. */
  readonly instead: string;
  /** Values that request no behaviour and so cause no warning, such as the default. */
  readonly unless?: readonly unknown[];
}

/** Which component acts on the fields of one schema definition. Field names are separated by spaces. */
export type Effects = { readonly [R in Component]?: string } & {
  readonly nobody?: Readonly<Record<string, Idle>>;
};

export type EffectTable = Readonly<Record<string, Effects>>;
