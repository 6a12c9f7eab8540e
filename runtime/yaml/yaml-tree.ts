// Parses YAML into trees that keep each value's line and tag, by the rules of Docker Compose: `yes` is a string. Pure.

import { EVENT_ID, getScalarValue, SCALAR_STYLE, type ScalarEvent } from 'js-yaml';
import { failed, ok, SkeinError, type Result } from '../errors.ts';
import { readScalar, type Scalar } from './scalar.ts';
import { invalidYaml, parseYaml, type ParsedYaml } from './yaml-events.ts';

export interface YamlNode {
  /** `SOURCE:LINE`. A value in a map has the line of its key. */
  readonly at: string;
  readonly tag?: string | undefined;
  readonly value: Scalar | YamlNode[] | Map<string, YamlNode>;
}

/** The most nodes after aliases are expanded, so that a small text cannot become a very large tree. */
const NODES_LIMIT = 200_000;

interface TreeReading extends ParsedYaml {
  readonly source: string;
  readonly anchors: Map<string, { readonly node: YamlNode; readonly size: number }>;
  /** The index of the next event. */
  next: number;
  nodes: number;
  line: number;
  /** The offset at which `line` ends; negative on the last line. */
  lineEnd: number;
}

/** Events come in the order of the text. An empty value has a negative offset, and stays on the current line. */
function advanceTo(reading: TreeReading, offset: number): string {
  for (; reading.lineEnd >= 0 && reading.lineEnd < offset; reading.line++) {
    reading.lineEnd = reading.text.indexOf('\n', reading.lineEnd + 1);
  }
  return `${reading.source}:${reading.line}`;
}

const invalidHere = ({ line }: TreeReading, why: string): SkeinError =>
  invalidYaml(`line ${line}: ${why}`);

function scalarOf({ text }: TreeReading, event: ScalarEvent, tag: string | undefined): Scalar {
  const written = getScalarValue(text, event);
  if (tag === '!!str' || (event.style !== SCALAR_STYLE.PLAIN && !tag?.startsWith('!!')))
    return written;
  const value = readScalar(written);
  if (typeof value === 'boolean' && !/^(true|false)$/i.test(written)) return written;
  // Long identifiers must keep all their digits.
  return typeof value === 'number' && !(Math.abs(value) <= Number.MAX_SAFE_INTEGER)
    ? written
    : value;
}

function readUntilPop(reading: TreeReading, read: () => void): void {
  while (reading.events[reading.next]!.type !== EVENT_ID.POP) read();
  reading.next++;
}

/** A map's own keys take precedence over those of `<<`, and earlier maps in `<<` over later ones. */
function readMap(reading: TreeReading): Map<string, YamlNode> {
  const entries = new Map<string, YamlNode>();
  readUntilPop(reading, () => {
    const { at, value: key } = readNode(reading);
    if (typeof key === 'object') throw invalidHere(reading, 'a key must be text: put it in quotes');
    const name = String(key);
    if (entries.has(name)) {
      const remedy = name === '<<' ? 'write <<: [*first, *second]' : 'remove one of the two';
      throw invalidHere(reading, `"${name}" is already set at ${entries.get(name)!.at}: ${remedy}`);
    }
    entries.set(name, { ...readNode(reading), at });
  });
  const merged = entries.get('<<');
  if (merged === undefined) return entries;
  entries.delete('<<');
  for (const { value } of Array.isArray(merged.value) ? merged.value : [merged]) {
    if (!(value instanceof Map)) throw invalidHere(reading, '<< takes a map, or a list of maps');
    for (const [key, node] of value) if (!entries.has(key)) entries.set(key, node);
  }
  return entries;
}

function readNode(reading: TreeReading): YamlNode {
  const { text, anchors, nodes: nodesBefore } = reading;
  const event = reading.events[reading.next++]!;
  if (event.type === EVENT_ID.POP || event.type === EVENT_ID.DOCUMENT) {
    throw invalidHere(reading, 'a value is missing');
  }
  const anchor = event.anchorStart < 0 ? '' : text.slice(event.anchorStart, event.anchorEnd);
  if (event.type === EVENT_ID.ALIAS) {
    advanceTo(reading, event.anchorStart);
    const target = anchors.get(anchor);
    if (target === undefined)
      throw invalidHere(reading, `the alias *${anchor} has no anchor: define &${anchor} above it`);
    reading.nodes += target.size;
    if (reading.nodes <= NODES_LIMIT) return target.node;
    throw invalidHere(reading, `aliases expand to more than ${NODES_LIMIT} values`);
  }
  reading.nodes++;
  const at = advanceTo(reading, event.type === EVENT_ID.SCALAR ? event.valueStart : event.start);
  const tag = event.tagStart < 0 ? undefined : text.slice(event.tagStart, event.tagEnd);
  let value: YamlNode['value'];
  if (event.type === EVENT_ID.SCALAR) value = scalarOf(reading, event, tag);
  else if (event.type === EVENT_ID.MAPPING) value = readMap(reading);
  else value = readList(reading);
  const node = { at, tag, value };
  if (anchor !== '') anchors.set(anchor, { node, size: reading.nodes - nodesBefore });
  return node;
}

function readList(reading: TreeReading): YamlNode[] {
  const items: YamlNode[] = [];
  readUntilPop(reading, () => items.push(readNode(reading)));
  return items;
}

/** One tree for each document, with aliases and merge keys resolved. Errors name the line if it is known. */
export function readYamlTrees(text: string, source: string): Result<readonly YamlNode[]> {
  try {
    const parsed = parseYaml(text, NODES_LIMIT);
    const reading: TreeReading = {
      ...parsed,
      source,
      anchors: new Map(),
      next: 0,
      nodes: 0,
      line: 1,
      lineEnd: parsed.text.indexOf('\n'),
    };
    const documents: YamlNode[] = [];
    while (reading.next++ < parsed.events.length) documents.push(...readList(reading));
    return ok(documents);
  } catch (error) {
    if (!(error instanceof SkeinError)) throw error;
    return failed(error);
  }
}
