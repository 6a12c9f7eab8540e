// Parses YAML into the flat list of events of js-yaml, with limits on nesting and on the number of nodes. Pure.

import { parseEvents, YAMLException, type Event } from 'js-yaml';
import { SkeinError } from '../errors.ts';
import { indentMargins } from './margins.ts';
import { findPasteFault } from './paste-faults.ts';

/** The deepest nesting that is allowed. No object of the API is nested so deeply. */
export const DEPTH_LIMIT = 200;

export const invalidYaml = (why: string): SkeinError => new SkeinError('invalid', why);

export const tooDeep = (): SkeinError =>
  invalidYaml(`it is nested more than ${DEPTH_LIMIT} levels deep`);

/** `excess` completes "the text has …". */
export const tooLarge = (excess: string): SkeinError => new SkeinError('too-large', excess);

export const tooManyValues = (limit: number): SkeinError =>
  tooLarge(`more than ${limit} values (list items and fields together)`);

export interface ParsedYaml {
  readonly events: readonly Event[];
  /** The text that the events refer to. Its line numbers match the input text. */
  readonly text: string;
}

/** Also accepts the line ends of old Macs and of mainframes. */
const LINE_END = /\r\n?|\u0085/g;

/** The byte-order mark at the start of a later document, as joining files from Windows leaves it. */
const DOCUMENT_MARK = /\ufeff(?<=^---.*\n\ufeff)|^\ufeff(?=---)/gm;
/** Characters that do not occur in text, but in binary files. */
const CONTROL = /[^\P{Cc}\t\n]|[\ufffe\uffff]/u;

/** A value and its key are one node each. */
const NODES_PER_VALUE = 2;

function parse(text: string, valuesLimit: number): ParsedYaml | YAMLException {
  let nodesLeft = (valuesLimit + 1) * NODES_PER_VALUE;
  // The library does not visit empty list items as nodes, nor the map and the empty value of an explicit key.
  for (const [mark] of text.matchAll(/\?\s|-[ \t]*[\n#]/g)) {
    nodesLeft -= mark.startsWith('?') ? NODES_PER_VALUE : 1;
    if (nodesLeft < 0) throw tooManyValues(valuesLimit);
  }
  // The library has no limit on nodes, and 3 MiB can make millions of events. The library reads its depth limit once
  // for each node, so a getter for that limit counts the nodes. A test fails if a new version of the library behaves
  // differently.
  const countingLimit = {
    valueOf: (): number => {
      if (--nodesLeft < 0) throw tooManyValues(valuesLimit);
      return DEPTH_LIMIT;
    },
  };
  try {
    return { events: parseEvents(text, { maxDepth: countingLimit as number }), text };
  } catch (error) {
    if (!(error instanceof YAMLException)) throw error;
    if (error.reason.includes('maxDepth')) throw tooDeep();
    return error;
  }
}

/** Throws `invalid` or `too-large`. Lines at the left margin are only indented if the text cannot be parsed otherwise. */
export function parseYaml(given: string, valuesLimit: number): ParsedYaml {
  const text = given.replaceAll(LINE_END, '\n').replaceAll(DOCUMENT_MARK, '');
  const control = text.search(CONTROL);
  if (control >= 0) {
    const code = text.charCodeAt(control).toString(16).padStart(4, '0');
    const line = text.slice(0, control).split('\n').length;
    throw invalidYaml(`line ${line} holds the control character U+${code}: is this a text file?`);
  }
  const first = parse(text, valuesLimit);
  if ('events' in first) return first;
  const indented = indentMargins(text);
  const second = indented === text ? first : parse(indented, valuesLimit);
  if ('events' in second) return second;
  const syntax = `line ${(first.mark?.line ?? 0) + 1}: ${first.reason}`;
  const cause = findPasteFault(text);
  throw invalidYaml(cause === undefined ? syntax : `${cause} (${syntax})`);
}
