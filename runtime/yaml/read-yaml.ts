// Parses YAML into JSON values as kubectl does, by the rules of sigs.k8s.io/yaml. Pure.

import { EVENT_ID, getScalarValue, SCALAR_STYLE } from 'js-yaml';
import type { AliasEvent, Event, ScalarEvent } from 'js-yaml';
import { failed, ok, SkeinError, type Result } from '../errors.ts';
import { readJson } from './json-stream.ts';
import { readScalar, type Scalar } from './scalar.ts';
import { decodeText } from './text-bytes.ts';
import {
  DEPTH_LIMIT,
  invalidYaml,
  parseYaml,
  tooDeep,
  tooLarge,
  tooManyValues,
  type ParsedYaml,
} from './yaml-events.ts';

/** The most values and characters that aliases may add, so that a small text cannot become a very large one. */
const ALIASED_LIMIT = 4 * 1024 * 1024;

/** The most repeated keys that are reported. */
const REPETITIONS_LIMIT = 100;

const CORE_TAG = /^(?:!!(\w+)|!<tag:yaml\.org,2002:(\w+)>)$/;

export interface YamlLimits {
  /** List items and fields together, after aliases are expanded. */
  readonly values: number;
  /** How many of the values may come from aliases. */
  readonly aliasedValues: number;
  /** The most keys in one map. */
  readonly keys: number;
}

const UNLIMITED: YamlLimits = { values: Infinity, aliasedValues: Infinity, keys: Infinity };

interface Fields {
  readonly values: Record<string, unknown>;
  /** The keys in Go's notation, in which 1 and "1" differ, and where their values begin in the text. */
  readonly keys: Map<Scalar, number>;
}

interface Reading extends ParsedYaml {
  /** The index of the next event. */
  at: number;
  depth: number;
  /** For the index of each alias, the index of the last node with that anchor before it. */
  readonly targets: ReadonlyMap<number, number>;
  /** The targets of the aliases that are being expanded. */
  readonly open: Set<number>;
  aliased: number;
  values: number;
  aliasedValues: number;
  readonly limits: YamlLimits;
  /** Duplicate map keys, and the offsets at which their new values begin. */
  readonly repetitions: { readonly key: Scalar; readonly offset: number }[];
}

function targetsOf({ events, text }: ParsedYaml): ReadonlyMap<number, number> {
  const anchors = new Map<string, number>();
  const targets = new Map<number, number>();
  events.forEach((event, index) => {
    if (event.type === EVENT_ID.DOCUMENT) anchors.clear();
    if (!('anchorStart' in event) || event.anchorStart < 0) return;
    const name = text.slice(event.anchorStart, event.anchorEnd);
    if (event.type !== EVENT_ID.ALIAS) anchors.set(name, index);
    else if (anchors.has(name)) targets.set(index, anchors.get(name)!);
    else throw invalidYaml(`the alias *${name} has no anchor`);
  });
  return targets;
}

/** The name of a tag such as `!!int`, '' for any other tag, and undefined without one. */
function tagOf(text: string, { tagStart, tagEnd }: ScalarEvent): string | undefined {
  if (tagStart < 0) return undefined;
  const found = CORE_TAG.exec(text.slice(tagStart, tagEnd));
  return found?.[1] ?? found?.[2] ?? '';
}

function scalarOf(text: string, tag: string | undefined, isPlain: boolean): Scalar {
  if (tag === undefined) return isPlain ? readScalar(text) : text;
  if (tag === 'binary') return Buffer.from(text, 'base64').toString();
  if (!['int', 'float', 'bool', 'null'].includes(tag)) return text;
  const read = readScalar(text);
  const isNumber = typeof read === 'number' && (tag === 'float' || Number.isInteger(read));
  const fits = {
    int: isNumber,
    float: isNumber,
    bool: typeof read === 'boolean',
    null: read === null,
  };
  if (!fits[tag as keyof typeof fits])
    throw invalidYaml(`${JSON.stringify(text)} is not a valid !!${tag}`);
  return read;
}

function isMergeKey({ events, text, at }: Reading): boolean {
  const key = events[at]!;
  if (key.type !== EVENT_ID.SCALAR || key.valueEnd - key.valueStart !== 2) return false;
  if (!text.startsWith('<<', key.valueStart)) return false;
  const tag = tagOf(text, key);
  return tag === 'merge' || (tag === undefined && key.style === SCALAR_STYLE.PLAIN);
}

/** Counts what the expansion of aliases adds. */
function countAliased(reading: Reading, size: number): void {
  if (reading.open.size === 0) return;
  reading.aliased += size;
  if (reading.aliased <= ALIASED_LIMIT) return;
  throw invalidYaml(`its aliases expand to more than ${ALIASED_LIMIT} values and characters`);
}

function countValue(reading: Reading): void {
  const { values, aliasedValues } = reading.limits;
  if (++reading.values > values) throw tooManyValues(values);
  if (reading.open.size > 0 && ++reading.aliasedValues > aliasedValues) {
    throw invalidYaml(`its aliases expand to more than ${aliasedValues} values`);
  }
  countAliased(reading, 1);
}

function nested<T>(reading: Reading, read: () => T): T {
  if (++reading.depth > DEPTH_LIMIT) throw tooDeep();
  const value = read();
  reading.depth--;
  return value;
}

/** Calls `read` at the target of the next event, which is an alias. */
function expand<T>(reading: Reading, read: () => T): T {
  const { at, text } = reading;
  const target = reading.targets.get(at)!;
  if (reading.open.has(target)) {
    const { anchorStart, anchorEnd } = reading.events[at] as AliasEvent;
    throw invalidYaml(`the anchor &${text.slice(anchorStart, anchorEnd)} contains itself`);
  }
  reading.open.add(target);
  reading.at = target;
  const value = read();
  reading.at = at + 1;
  reading.open.delete(target);
  return value;
}

/** Enters the collection at the next event, and calls `read` until its end. */
function eachItem(reading: Reading, read: () => void): void {
  nested(reading, () => {
    reading.at++;
    while (reading.events[reading.at]!.type !== EVENT_ID.POP) read();
    reading.at++;
  });
}

/** The entries of the map, or of the alias of a map, that `<<` names. */
function mergedFields(reading: Reading): Fields {
  const { type } = reading.events[reading.at]!;
  if (type === EVENT_ID.ALIAS) return expand(reading, () => mergedFields(reading));
  if (type !== EVENT_ID.MAPPING) throw invalidYaml('<< takes a map, or a list of maps');
  countValue(reading);
  return fieldsOf(reading);
}

/** Where a value begins in the text; negative if it is empty. */
function offsetOf(event: Event): number {
  if (event.type === EVENT_ID.ALIAS) return event.anchorStart;
  if (event.type !== EVENT_ID.SCALAR) return 'start' in event ? event.start : -1;
  // The header of a block scalar is on the line before its text.
  return event.valueStart - (event.style >= SCALAR_STYLE.LITERAL_BLOCK ? 1 : 0);
}

/** A repeated key replaces the earlier key, even if the earlier key came from a `<<` merge. */
function setField(
  reading: Reading,
  fields: Fields,
  key: Scalar,
  value: unknown,
  offset: number,
): void {
  const { repetitions } = reading;
  if (fields.keys.has(key) && repetitions.length < REPETITIONS_LIMIT)
    repetitions.push({ key, offset });
  if (fields.keys.set(key, offset).size > reading.limits.keys) {
    throw tooLarge(`a map with more than ${reading.limits.keys} keys`);
  }
  if (key !== '__proto__') fields.values[String(key)] = value;
  else
    Object.defineProperty(fields.values, key, {
      value,
      enumerable: true,
      writable: true,
      configurable: true,
    });
}

function fieldsOf(reading: Reading): Fields {
  const fields: Fields = { values: {}, keys: new Map() };
  eachItem(reading, () => {
    if (isMergeKey(reading)) return merge(reading, fields);
    const keyOffset = offsetOf(reading.events[reading.at]!);
    const key = valueOf(reading);
    if (typeof key === 'object') {
      throw invalidYaml(`${JSON.stringify(key).slice(0, 100)} cannot be a key: put it in quotes`);
    }
    const offset = Math.max(keyOffset, offsetOf(reading.events[reading.at]!));
    countValue(reading);
    setField(reading, fields, key as Scalar, valueOf(reading), offset);
  });
  return fields;
}

/** Merges `<<: *base`, or several of them in a list, where earlier ones take precedence. */
function merge(reading: Reading, fields: Fields): void {
  const maps: Fields[] = [];
  const take = (): void => void maps.push(mergedFields(reading));
  if (reading.events[++reading.at]!.type === EVENT_ID.SEQUENCE) eachItem(reading, take);
  else take();
  for (const { keys, values } of maps.toReversed()) {
    for (const [key, offset] of keys) {
      countValue(reading);
      setField(reading, fields, key, values[String(key)], offset);
    }
  }
}

function valueOf(reading: Reading): unknown {
  const event = reading.events[reading.at]!;
  if (event.type === EVENT_ID.ALIAS) return expand(reading, () => valueOf(reading));
  if (event.type === EVENT_ID.MAPPING) return fieldsOf(reading).values;
  if (event.type !== EVENT_ID.SCALAR) {
    const items: unknown[] = [];
    eachItem(reading, () => {
      countValue(reading);
      items.push(valueOf(reading));
    });
    return items;
  }
  reading.at++;
  countAliased(reading, event.valueEnd - event.valueStart + event.tagEnd - event.tagStart);
  const text = getScalarValue(reading.text, event);
  const value = scalarOf(text, tagOf(reading.text, event), event.style === SCALAR_STYLE.PLAIN);
  if (typeof value !== 'number' || Number.isFinite(value)) return value;
  throw invalidYaml(`the number ${text} cannot be represented in JSON`);
}

function describeRepetitions({ text, repetitions }: Reading): readonly string[] {
  const lines = new Map<number, number>();
  let line = 1;
  let lineEnd = text.indexOf('\n');
  for (const { offset } of repetitions.toSorted((one, other) => one.offset - other.offset)) {
    for (; lineEnd >= 0 && lineEnd < offset; line++) lineEnd = text.indexOf('\n', lineEnd + 1);
    lines.set(offset, line);
  }
  return repetitions.map(
    ({ key, offset }) =>
      `line ${lines.get(offset)}: key ${JSON.stringify(key).slice(0, 1_000)} already set in map`,
  );
}

export interface YamlContent {
  /** The value of each document. An empty document is null. */
  readonly documents: readonly unknown[];
  /** The first hundred repeated keys, in the words of sigs.k8s.io/yaml: `line 3: key "a" already set in map`. */
  readonly repeatedKeys: readonly string[];
}

/** Errors: `too-large`, naming the exceeded limit, and `invalid`, with the line if it is known. */
export function readYamlContent(text: string, limits = UNLIMITED): Result<YamlContent> {
  try {
    const parsed = parseYaml(text, limits.values);
    const reading: Reading = {
      ...parsed,
      at: 0,
      depth: 0,
      targets: targetsOf(parsed),
      open: new Set(),
      aliased: 0,
      values: 0,
      aliasedValues: 0,
      limits,
      repetitions: [],
    };
    const documents: unknown[] = [];
    while (reading.at < parsed.events.length) {
      let content: unknown = null;
      eachItem(reading, () => (content = valueOf(reading)));
      documents.push(content);
    }
    return ok({ documents, repeatedKeys: describeRepetitions(reading) });
  } catch (error) {
    if (!(error instanceof SkeinError)) throw error;
    return failed(error);
  }
}

/** The value of each document in a text or in a file's bytes. Errors as for `readYamlContent`. */
export function readYaml(source: string | Uint8Array): Result<readonly unknown[]> {
  const text = typeof source === 'string' ? ok(source) : decodeText(source);
  if (!text.ok) return text;
  const json = readJson(text.value);
  if (json !== undefined) return ok(json);
  const content = readYamlContent(text.value);
  return content.ok ? ok(content.value.documents) : content;
}

/** The repeated keys of a text that `readYaml` accepts. */
export function repeatedKeys(text: string): readonly string[] {
  const content = readYamlContent(text);
  return content.ok ? content.value.repeatedKeys : [];
}
