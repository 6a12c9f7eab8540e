// Reads the `env_file` and `label_file` of services into their `environment` and `labels`.

import type { YamlNode } from '../../../runtime/index.ts';
import { readEnvFile } from './env-file.ts';
import { nameOf, type Reader } from './files.ts';
import type { Lookup, Variables } from './interpolation.ts';
import {
  child,
  entriesOf,
  itemsOf,
  mapChildren,
  mapOf,
  textOf,
  withEntry,
  withoutEntry,
} from './tree.ts';

function readEnvironment(reader: Reader, service: YamlNode, variables: Variables): YamlNode {
  const own = child(service, 'environment');
  const files = child(service, 'env_file');
  const values = new Map<string, YamlNode>();
  const lookup: Lookup = (name) => variables.get(name) ?? textOf(own, name);
  for (const file of itemsOf(files)) {
    const path = textOf(file, 'path')!;
    const format = textOf(file, 'format') ?? '';
    if (format !== '' && format !== 'raw') {
      reader.error(file.at, `the format "${format}" is unknown. Write "raw", or remove it.`);
      continue;
    }
    reader.ownEnvFiles?.noteWholeUse(path);
    const exists = readEnvFile(reader, { path, isRaw: format === 'raw' }, values, lookup);
    if (!exists && child(file, 'required')?.value !== false) {
      const remedy = 'Create it, or set "required: false"';
      reader.error(file.at, `there is no env file ${nameOf(reader, path)}. ${remedy}.`);
    }
  }
  const environment = mapOf(own ?? files ?? service, [...values, ...entriesOf(own)]);
  return withEntry(withoutEntry(service, 'env_file'), 'environment', environment);
}

function readLabels(reader: Reader, service: YamlNode): YamlNode {
  const own = child(service, 'labels');
  const files = child(service, 'label_file');
  const values = new Map<string, YamlNode>();
  for (const file of itemsOf(files)) {
    const path = textOf(file)!;
    if (!readEnvFile(reader, { path }, values, () => undefined))
      reader.error(file.at, `there is no label file ${nameOf(reader, path)}. Correct the path.`);
  }
  const labels = mapOf(own ?? files ?? service, [...values, ...entriesOf(own)]);
  return withEntry(service, 'labels', labels);
}

export function readServiceFiles(reader: Reader, root: YamlNode, variables: Variables): YamlNode {
  const services = mapChildren(child(root, 'services')!, (service) =>
    readLabels(reader, readEnvironment(reader, service, variables)),
  );
  return withEntry(root, 'services', services);
}
