// Prints objects as YAML, JSON or names.

import { withInt64Bounds, writeYaml } from '../../runtime/index.ts';
import { wrongUsage } from '../shell/failure.ts';
import { fullName, type Resource } from '../client/resources.ts';
import type { ApiObject } from '../client/watch.ts';

export type OutputFormat = 'table' | 'wide' | 'json' | 'yaml' | 'name';

const FORMATS: readonly string[] = ['wide', 'json', 'yaml', 'name'];

/** Parses the value of -o. Throws a usage error for an unknown format. */
export function outputFormat(given: string | undefined): OutputFormat {
  if (given === undefined || given === '') return 'table';
  if (FORMATS.includes(given)) return given as OutputFormat;
  throw wrongUsage(`-o ${given} is not a format: use ${FORMATS.join(', ')}.`);
}

/** Formats any value as a document. */
export const formatValue = (value: unknown, format: 'json' | 'yaml'): string =>
  format === 'json'
    ? `${withInt64Bounds(JSON.stringify(value, undefined, 4))}\n`
    : writeYaml(value);

/** managedFields are long and only useful for programs. */
function withoutManagers(object: ApiObject): ApiObject {
  if (object.metadata === undefined || !('managedFields' in object.metadata)) return object;
  const { managedFields: _hidden, ...metadata } = object.metadata;
  return { ...object, metadata };
}

/** An object and the API resource of its kind. */
/** The value itself for `-o json` and `-o yaml`, and otherwise its text for people. */
export const formatResult = <T>(
  value: T,
  format: OutputFormat,
  text: (value: T) => string,
): string => (format === 'json' || format === 'yaml' ? formatValue(value, format) : text(value));

export interface Found {
  readonly resource: Resource;
  readonly object: ApiObject;
}

/** The document to print: a single object as it is, several objects as a List. */
export function documentOf(objects: readonly Pick<Found, 'object'>[], isOne: boolean): unknown {
  const items = objects.map(({ object }) => withoutManagers(object));
  return isOne ? items[0] : { apiVersion: 'v1', items, kind: 'List', metadata: {} };
}

export function formatObjects(
  objects: readonly Found[],
  format: 'json' | 'yaml' | 'name',
  isOne: boolean,
): string {
  if (format === 'name') {
    return objects
      .map(({ resource, object }) => `${fullName(resource, object.metadata?.name ?? '')}\n`)
      .join('');
  }
  return formatValue(documentOf(objects, isOne), format);
}

/** A list of a resource of skein.dev, for `-o json`, `-o yaml` and `-o name`. */
export function formatSkeinObjects(
  singular: string,
  objects: readonly ApiObject[],
  format: 'json' | 'yaml' | 'name',
): string {
  if (format === 'name')
    return objects.map(({ metadata }) => `${singular}.skein.dev/${metadata?.name}\n`).join('');
  return formatValue(
    documentOf(
      objects.map((object) => ({ object })),
      false,
    ),
    format,
  );
}
