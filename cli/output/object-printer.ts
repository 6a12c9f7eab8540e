// Prints objects in the formats of -o: YAML, JSON, names, templates and custom columns.

import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { refused, wrongUsage } from '../shell/failure.ts';
import { evaluatePath, fillTemplate, valueText } from './json-path/evaluation.ts';
import { parseLoosePath, parseTemplate, TemplateError, type Path } from './json-path/template.ts';
import { documentOf, formatObjects, type Found } from './object-output.ts';
import { createRowPrinter } from './table.ts';

const OBJECT_FORMATS =
  'json, yaml, name, jsonpath=TEMPLATE, jsonpath-file=FILE, custom-columns=NAME:PATH,…, ' +
  'custom-columns-file=FILE';

/** The help text for commands whose -o prints the created or changed objects. */
export const OUTPUT_HELP = 'print the object: json, yaml, name or jsonpath=TEMPLATE';

export interface ObjectPrinter {
  /**
   * With `isOne`, a single object is printed as itself, not as a list. Refuses a template that does not fit the
   * objects.
   */
  readonly print: (objects: readonly Found[], isOne: boolean) => string;
}

interface PrinterOptions {
  readonly command: string;
  /** The directory for relative file names. */
  readonly directory: string;
  readonly withHeader?: boolean;
  /** Whether the command can also print tables, including `-o wide`. */
  readonly hasTables?: boolean;
}

/** Runs a parser for a flag's text, and names the flag in its errors. */
export function readingPath<T>(text: string, read: () => T): T {
  try {
    return read();
  } catch (error) {
    if (!(error instanceof TemplateError)) throw error;
    throw wrongUsage(`${text}: ${error.message}.`);
  }
}

/** Runs an evaluation, and names the template if the object does not fit it. */
function asking<T>(text: string, ask: () => T): T {
  try {
    return ask();
  } catch (error) {
    if (error instanceof TemplateError) throw refused(`${text}: ${error.message}.`);
    throw error;
  }
}

function templatePrinter(text: string): ObjectPrinter {
  if (!text.includes('{')) {
    throw wrongUsage(
      `-o jsonpath=${text} has no expression: put it in braces, as in ` +
        `jsonpath='{${text.startsWith('.') ? '' : '.'}${text}}'.`,
    );
  }
  const segments = readingPath(`-o jsonpath=${text}`, () => parseTemplate(text));
  return {
    print: (objects, isOne) =>
      asking(text, () => fillTemplate(segments, documentOf(objects, isOne))),
  };
}

/** Formats a value as Go does, because kubectl prints columns in this way. */
function columnText(value: unknown): string {
  if (value === null || value === undefined) return '<nil>';
  if (Array.isArray(value)) return `[${value.map(columnText).join(' ')}]`;
  if (typeof value !== 'object') return valueText(value);
  const fields = Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1));
  return `map[${fields.map(([key, inner]) => `${key}:${columnText(inner)}`).join(' ')}]`;
}

interface Column {
  readonly header: string;
  readonly path: Path;
}

function columnPrinter(columns: readonly Column[], withHeader: boolean): ObjectPrinter {
  let isHeaderDue = withHeader;
  const printRows = createRowPrinter();
  return {
    print: (objects) => {
      const rows = objects.map(({ object }) =>
        columns.map(({ header, path }) => {
          const values = asking(header, () => evaluatePath(path, object));
          return values.length === 0 ? '<none>' : values.map(columnText).join(',');
        }),
      );
      const lines = isHeaderDue ? [columns.map(({ header }) => header), ...rows] : rows;
      isHeaderDue = false;
      return printRows(lines);
    },
  };
}

const columnsOf = (pairs: readonly (readonly [string, string])[]): Column[] =>
  pairs.map(([header, path]) => ({
    header,
    path: readingPath(path, () => parseLoosePath(path)),
  }));

function readColumns(text: string): readonly Column[] {
  const pairs = text.split(/,(?=[^,:()[\]]*:)/).map((part): [string, string] => {
    const colon = part.indexOf(':');
    if (colon > 0 && colon < part.length - 1) {
      return [part.slice(0, colon), part.slice(colon + 1)];
    }
    throw wrongUsage(
      `-o custom-columns: ${JSON.stringify(part)} is not NAME:PATH, such as NODE:.spec.nodeName.`,
    );
  });
  return columnsOf(pairs);
}

/** The first line of the file contains the headers, and the second one the paths below them. */
function readColumnFile(text: string): readonly Column[] {
  const [names = [], paths = []] = text
    .trim()
    .split('\n')
    .map((line) => line.trim().split(/\s+/));
  if (names.length === paths.length) {
    return columnsOf(names.map((name, index) => [name, paths[index]!]));
  }
  throw refused(`The file has ${names.length} column names and ${paths.length} paths.`);
}

function fileText(path: string, directory: string): string {
  try {
    return readFileSync(resolve(directory, path), 'utf8');
  } catch (error) {
    throw refused(`Cannot read ${path}: ${(error as Error).message}.`);
  }
}

/** Makes the printer for a value of -o. Throws a usage error for an unknown format. */
export function objectPrinter(given: string, options: PrinterOptions): ObjectPrinter {
  const { directory, withHeader = true } = options;
  const [, format = given, value = ''] = /^([a-z-]+)=(.*)$/s.exec(given) ?? [];
  if (value === '' && /^(jsonpath|custom-columns)/.test(format)) {
    const example = format.startsWith('jsonpath') ? "'{.metadata.name}'" : 'NAME:.metadata.name';
    const needed = format.endsWith('-file') ? 'FILE' : example;
    throw wrongUsage(`-o ${format} needs a value: ${format}=${needed}.`);
  }
  switch (format) {
    case 'json':
    case 'yaml':
    case 'name':
      return { print: (objects, isOne) => formatObjects(objects, format, isOne) };
    case 'jsonpath':
      return templatePrinter(value);
    case 'jsonpath-file':
      return templatePrinter(fileText(value, directory));
    case 'custom-columns':
      return columnPrinter(readColumns(value), withHeader);
    case 'custom-columns-file':
      return columnPrinter(readColumnFile(fileText(value, directory)), withHeader);
    default:
      throw wrongUsage(
        `-o ${given} is not a format: use ${options.hasTables === true ? 'wide, ' : ''}${OBJECT_FORMATS}.`,
      );
  }
}
