// Reads manifests: splits texts into documents, and lists into objects.

import { findPasteFault, isObject, readYaml } from '../../../runtime/index.ts';
import { refused, wrongUsage } from '../../shell/failure.ts';
import type { Terminal } from '../../shell/terminal.ts';
import { textsOf } from './manifest-text.ts';

/** An object as its author wrote it. */
export interface Manifest {
  readonly apiVersion: string;
  readonly kind: string;
  /** Empty if the server generates the name from metadata.generateName. */
  readonly name: string;
  /** Empty when the manifest has no namespace. */
  readonly namespace: string;
  readonly object: Readonly<Record<string, unknown>>;
  /** Where the object was found, for messages: `web.yaml, document 2`. */
  readonly source: string;
}

const OBJECTS_LIMIT = 10_000;

function textField(value: unknown, field: string, source: string): string {
  if (typeof value === 'string' && value !== '') return value;
  const found =
    value === undefined || value === null ? 'is missing' : `is ${JSON.stringify(value)}`;
  throw refused(`${source}: ${field} ${found}; it must be a non-empty string.`);
}

/** As in Go, a field that is null or empty counts as missing. */
const isUnset = (value: unknown): boolean => value === undefined || value === null || value === '';

/** The items of a list such as ConfigMapList may omit their kind and version, as the API's responses do. */
function itemOf(item: unknown, listKind: string, apiVersion: string): unknown {
  if (!isObject(item) || !isUnset(item['kind']) || !isUnset(item['apiVersion'])) return item;
  return listKind === 'List'
    ? item
    : { ...item, apiVersion, kind: listKind.slice(0, -'List'.length) };
}

/** Returns the object, or the objects of a List. Refuses objects without kind, version or name. */
export function manifestsOf(value: unknown, source: string): readonly Manifest[] {
  if (!isObject(value)) {
    const found = Array.isArray(value) ? 'a list' : JSON.stringify(value);
    throw refused(
      `${source}: a manifest must be an object with apiVersion and kind, not ${found}.`,
    );
  }
  if (
    value['kind'] === undefined &&
    (isObject(value['services']) || Array.isArray(value['include']))
  )
    throw refused(
      `${source} is a Compose file, not a Kubernetes manifest. Run it with \`skein deploy\`.`,
    );
  if (value['kind'] === undefined && Array.isArray(value['groups']))
    throw refused(
      `${source} is a Prometheus rule file, not a Kubernetes manifest. Load it with \`skein alerts rules -f\`.`,
    );
  const kind = textField(value['kind'], 'kind', source);
  const apiVersion = textField(value['apiVersion'], 'apiVersion', source);
  const { items } = value;
  if (kind.endsWith('List') && Array.isArray(items)) {
    return items.flatMap((item, index) =>
      manifestsOf(itemOf(item, kind, apiVersion), `${source}, item ${index + 1}`),
    );
  }
  if (kind.endsWith('List') && items === null) return [];
  const metadata = value['metadata'];
  if (!isObject(metadata))
    throw refused(`${source}: ${kind} has no metadata; give it metadata.name.`);
  const isGenerated = isUnset(metadata['name']) && Boolean(metadata['generateName']);
  const name = isGenerated ? '' : textField(metadata['name'], 'metadata.name', source);
  const namespace = isUnset(metadata['namespace'])
    ? ''
    : textField(metadata['namespace'], 'metadata.namespace', source);
  return [{ apiVersion, kind, name, namespace, object: value, source }];
}

/** Parses YAML or JSON documents; empty ones are skipped. Refuses invalid text, and names the line. */
export function parseManifests(text: string | Uint8Array, source: string): readonly Manifest[] {
  const documents = readYaml(text);
  if (!documents.ok) throw refused(`${source} is not valid YAML: ${documents.error.message}.`);
  try {
    return documents.value.flatMap((value, index) => {
      if (value === null) return [];
      const here = documents.value.length > 1 ? `${source}, document ${index + 1}` : source;
      return manifestsOf(value, here);
    });
  } catch (error) {
    // A pasted text may be valid YAML with other keys than its author sees.
    const cause = findPasteFault(Buffer.from(text).toString());
    throw cause === undefined ? error : refused(`${(error as Error).message} Its ${cause}.`);
  }
}

/** Reads all manifests that -f names, in order, before anything is applied. */
export async function readManifests(
  names: readonly string[],
  recursive: boolean,
  terminal: Terminal,
): Promise<readonly Manifest[]> {
  if (names.length === 0) throw wrongUsage('Specify the manifests with -f FILE.');
  const found: Manifest[] = [];
  for (const name of names) {
    for (const { source, bytes } of await textsOf(name, recursive, terminal)) {
      found.push(...parseManifests(bytes, source));
    }
  }
  if (found.length === 0) throw refused(`There are no objects in ${names.join(', ')}.`);
  if (found.length > OBJECTS_LIMIT) {
    throw refused(
      `${found.length} objects exceed the limit of ${OBJECTS_LIMIT}: apply them in smaller batches.`,
    );
  }
  return found;
}
