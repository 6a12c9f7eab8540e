// Writes objects of every built-in kind with each list grown in turn, and reports where the work is quadratic.

import { parentPort } from 'node:worker_threads';
import type { JsonObject } from '../../../actors/api/request/json-object.ts';
import { schemaFields, type SchemaField } from '../../../actors/kinds/schema/schema.ts';
import { builtInKinds, type ServedKind } from '../../../actors/kinds/served-kinds.ts';
import { countArrayWork } from '../../array-work.ts';
import { numbered, richObject, withAllListsGrown } from '../../simulation/awkward-objects.ts';
import { createFixture } from './api-fixture.ts';
import { collectionPath } from './good-objects.ts';

export interface ListCostReport {
  readonly lists: number;
  readonly quadratic: readonly string[];
}

/**
 * A quick trial with short lists is confirmed with long ones, where constant costs weigh less. Three times the length
 * stays within a pod's limit of containers, since a refusal takes less work.
 */
const [SHORT, LONG] = [20, 80];

type Make = (size: number) => unknown;
type Step = readonly [name: string, field: SchemaField];

/** The paths to all lists below a definition. A definition that was seen before is not entered again. */
function listPaths(definition: string, seen: Set<string>): readonly (readonly Step[])[] {
  if (seen.has(definition)) return [];
  seen.add(definition);
  return [...(schemaFields(definition) ?? [])].flatMap((step) => [
    ...(step[1].shape === 'list' ? [[step]] : []),
    ...listPaths(step[1].type, seen).map((path) => [step, ...path]),
  ]);
}

/** A value with its required and identifying fields, which differs for each `n`. */
function sample(type: string, n: number, keys: readonly string[] = []): unknown {
  const fields = schemaFields(type);
  if (fields === undefined) return type === 'boolean' || (type.startsWith('int') ? n + 1 : `a${n}`);
  const wanted = [...fields].filter(
    ([name, { required, shape }]) =>
      shape === 'one' && (required || name === 'name' || keys.includes(name)),
  );
  return Object.fromEntries(wanted.map(([name, field]) => [name, sample(field.type, n)]));
}

function grown(object: unknown, [step, ...rest]: readonly Step[], size: number): unknown {
  const [name, { type, shape, listKeys }] = step!;
  const value = (object as JsonObject)[name];
  const first = shape === 'one' ? value : Object.values(value ?? {})[0];
  const item = (n: number): unknown =>
    first === undefined ? sample(type, n, listKeys) : n === 0 ? first : numbered(first, n);
  const items =
    rest.length > 0
      ? [grown(item(0), rest, size)]
      : Array.from({ length: size }, (_, n) => item(n));
  const next = shape === 'list' ? items : shape === 'map' ? { a: items[0] } : items[0];
  return { ...(object as JsonObject), [name]: next };
}

const measure = countArrayWork();

/** Creates the object, and writes it over a small one in each way. An invalid object counts too. */
async function workOf(
  { names }: ServedKind,
  large: unknown,
  locates = false,
): ReturnType<typeof measure> {
  const { ask } = await createFixture();
  const small = richObject(names, 'default');
  const collection = collectionPath(names, 'default');
  const path = `${collection}/${small.metadata.name}`;
  const apiVersion = [names.group, names.version].filter((part) => part !== '').join('/');
  const body = { apiVersion, kind: names.kind, ...(large as JsonObject) };
  const patch = (target: string, type: string): Promise<unknown> =>
    ask('PATCH', `${target}?fieldManager=m`, body, { 'content-type': `application/${type}` });
  return measure(async () => {
    await ask('POST', collection, body);
    await ask('POST', collection, small);
    await patch(`${path}/status`, 'merge-patch+json');
    await patch(`${path}/status`, 'strategic-merge-patch+json');
    await patch(path, 'strategic-merge-patch+json');
    await patch(path, 'apply-patch+yaml');
    await ask('GET', path, undefined, { accept: 'application/json;as=Table;v=v1;g=meta.k8s.io' });
  }, locates);
}

/** The second difference of the work is zero for a linear cost, and step² for comparing all pairs once. */
async function isQuadratic(
  kind: ServedKind,
  make: Make,
  step: number,
  first = step,
): Promise<boolean> {
  const at = async (size: number): Promise<number> => (await workOf(kind, make(size))).elements;
  const difference =
    (await at(first)) - 2 * (await at(first + step)) + (await at(first + 2 * step));
  return difference > step ** 2 / 2;
}

const seen = new Set<string>();
const quadratic: string[] = [];
let lists = 0;
for (const kind of builtInKinds.all) {
  const rich = richObject(kind.names, 'default');
  const variants = listPaths(kind.schema as string, seen).map((path) => ({
    what: path.map(([name]) => name).join('.'),
    make: (size: number): unknown => grown(rich, path, size),
  }));
  lists += variants.length;
  variants.push({ what: 'all lists', make: (size) => withAllListsGrown(rich, size) });
  for (const { what, make } of variants) {
    // A cache that is filled, or a limit that is crossed, looks quadratic in one trial. Quadratic work shows in all.
    const isConfirmed =
      (await isQuadratic(kind, make, SHORT)) &&
      (await isQuadratic(kind, make, SHORT, 2 * SHORT)) &&
      (await isQuadratic(kind, make, LONG));
    if (!isConfirmed) continue;
    const { site } = await workOf(kind, make(3 * LONG), true);
    quadratic.push(`${kind.names.kind} ${what}: ${site}`);
  }
}
parentPort!.postMessage({ lists, quadratic } satisfies ListCostReport, []);
