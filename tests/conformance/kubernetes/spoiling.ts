// Mutates a valid object in a few places, at any field of the schema.

import { isObject } from '../../../runtime/index.ts';
import type { JsonObject } from '../../../actors/api/request/json-object.ts';
import type { SchemaField } from '../../../actors/kinds/schema/schema.ts';
import type { Chance } from './chance.ts';
import { knownFields } from './known-schema.ts';
import { valueFor } from './values.ts';

/** A field that an existing object has or could have. */
interface Place {
  readonly object: JsonObject;
  readonly name: string;
  readonly field: SchemaField;
}

/** An object's identity and status are not mutated. */
const kept = new Set(['apiVersion', 'kind', 'status', 'managedFields', 'selfLink']);
const keptOfMetadata = new Set([
  'name',
  'namespace',
  'generateName',
  'uid',
  'resourceVersion',
  'creationTimestamp',
  'deletionTimestamp',
  'deletionGracePeriodSeconds',
  'generation',
]);

function placesIn(definition: string, object: JsonObject): Place[] {
  const isMetadata = definition === 'meta.v1.ObjectMeta';
  return knownFields(definition)
    .filter(([name]) => !kept.has(name) && !(isMetadata && keptOfMetadata.has(name)))
    .flatMap(([name, field]) => {
      const inner = object[name];
      const items = Array.isArray(inner) ? inner : field.shape === 'map' ? [] : [inner];
      const deeper = items.filter(isObject).flatMap((one) => placesIn(field.type, one));
      return [{ object, name, field }, ...deeper];
    });
}

/** A copy with one to three fields changed, added, removed or duplicated. */
export function spoiled(chance: Chance, definition: string, good: JsonObject): JsonObject {
  const copy = structuredClone(good);
  for (let left = chance.pick([1, 1, 1, 2, 3]); left > 0; left--) {
    const places = placesIn(definition, copy);
    // Mutating existing fields reveals more than adding new ones.
    const there = places.filter(({ object, name }) => object[name] !== undefined);
    spoil(chance, chance.pick(chance.happens(0.4) && there.length > 0 ? there : places));
  }
  return copy;
}

function spoil(chance: Chance, { object, name, field }: Place): void {
  const value = object[name];
  if (value !== undefined && chance.happens(0.15)) delete object[name];
  else if (Array.isArray(value) && value.length > 0 && chance.happens(0.4))
    value.push(chance.happens(0.5) ? structuredClone(value[0]) : addition(chance, field));
  else object[name] = valueFor(chance, field);
}

const addition = (chance: Chance, field: SchemaField): unknown =>
  valueFor(chance, { ...field, shape: 'one' });
