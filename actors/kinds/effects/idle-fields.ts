// Finds the fields of an object that have no effect in Skein, so that its user can be warned. Pure.

import { memoized } from '../../values/bounded-cache.ts';
import { kindDefinition } from '../kind-table.ts';
import { isCustom, type KindId, type KindName, type KubernetesObject } from '../kinds.ts';
import { sameValue } from '../rules/field-rules.ts';
import { schemaFields } from '../schema/schema.ts';
import { ADMISSION_EFFECTS } from './admission-effects.ts';
import { CLUSTER_EFFECTS } from './cluster-effects.ts';
import { DEFINITION_EFFECTS } from './definition-effects.ts';
import { DEVICE_EFFECTS } from './device-effects.ts';
import type { EffectTable, Idle } from './effects.ts';
import { NETWORK_EFFECTS } from './network-effects.ts';
import { POD_EFFECTS } from './pod-effects.ts';
import { STORAGE_EFFECTS } from './storage-effects.ts';
import { WORKLOAD_EFFECTS } from './workload-effects.ts';

/** Which component acts on which field, for every schema definition that holds desired state. */
export const EFFECTS: EffectTable = {
  ...POD_EFFECTS,
  ...STORAGE_EFFECTS,
  ...NETWORK_EFFECTS,
  ...WORKLOAD_EFFECTS,
  ...CLUSTER_EFFECTS,
  ...DEVICE_EFFECTS,
  ...DEFINITION_EFFECTS,
  ...ADMISSION_EFFECTS,
};

/** The fields that Skein handles in the same way for every kind. */
const OWN_FIELDS = new Set(['apiVersion', 'kind', 'metadata', 'status']);

const isIdle = ({ unless = [] }: Idle, value: unknown): boolean =>
  !isNothing(value) && !unless.some((harmless) => sameValue(harmless, value));

/** Whether the value is empty and so requests no behaviour, in any field. */
const isNothing = (value: unknown): boolean =>
  value === undefined ||
  value === null ||
  value === false ||
  value === '' ||
  (typeof value === 'object' && Object.keys(value).length === 0);

const leading = new Map<string, boolean>();

/** Whether an object of this definition can contain an ineffective field. Most cannot, and are skipped. */
function leadsToIdle(definition: string): boolean {
  const known = leading.get(definition);
  if (known !== undefined) return known;
  leading.set(definition, false);
  const leads =
    EFFECTS[definition]?.nobody !== undefined ||
    [...(schemaFields(definition) ?? [])].some(
      ([name, { type }]) => !OWN_FIELDS.has(name) && leadsToIdle(type),
    );
  leading.set(definition, leads);
  return leads;
}

type Fields = Readonly<Record<string, unknown>>;

/** The fields of a definition that are ineffective, or can contain an ineffective field. */
const suspectFields = memoized((definition) => {
  const { nobody = {} } = EFFECTS[definition] ?? {};
  return [...(schemaFields(definition) ?? [])].flatMap(([name, { type, shape }]) => {
    const idle = Object.hasOwn(nobody, name) ? nobody[name] : undefined;
    const isSuspect = !OWN_FIELDS.has(name) && (idle !== undefined || leadsToIdle(type));
    return isSuspect ? [{ name, type, shape, idle }] : [];
  });
});

function* idleIn(definition: string, value: Fields, path: string): Generator<string> {
  for (const { name, type, shape, idle } of suspectFields(definition)) {
    const held = value[name];
    if (held === undefined) continue;
    const at = path === '' ? name : `${path}.${name}`;
    if (idle !== undefined) {
      if (isIdle(idle, held)) yield `${at} has no effect in this cluster: ${idle.instead}`;
    } else if (shape === 'one') yield* idleIn(type, held as Fields, at);
    else {
      for (const [key, item] of Object.entries(held as Fields)) {
        yield* idleIn(type, item as Fields, `${at}[${key}]`);
      }
    }
  }
}

/** Whether objects of this kind can have fields without effect. */
export const hasIdleFields = (kind: KindId): kind is KindName =>
  !isCustom(kind) && leadsToIdle(kindDefinition(kind).schema);

/** A warning for each field of the object that has no effect. */
export const idleFieldsOf = (kind: KindId, object: KubernetesObject): readonly string[] =>
  hasIdleFields(kind) ? [...idleIn(kindDefinition(kind).schema, object as Fields, '')] : [];
