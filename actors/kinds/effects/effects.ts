// The types of the tables that say which part of a peer acts on which field.

/**
 * A folder below actors/: `kinds` for what defaults and rules settle. `clients` stands for users and their programs,
 * who read what others write.
 */
export type Room =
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
  /** What happens instead, for the warning and for docs/reference/kubernetes.md. */
  readonly instead: string;
  /** Values that ask for nothing, such as the default. */
  readonly unless?: readonly unknown[];
}

/** Who acts on the fields of one definition of the schema. Names of fields are separated by spaces. */
export type Effects = { readonly [R in Room]?: string } & {
  readonly nobody?: Readonly<Record<string, Idle>>;
};

export type EffectTable = Readonly<Record<string, Effects>>;
