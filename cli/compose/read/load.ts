// Loads the files of a project into one tree: follows `include` and `extends`, and merges the override files.

import { dirname, join, resolve } from 'node:path';
import type { YamlNode } from '../../../runtime/index.ts';
import type { ProjectSource } from './discovery.ts';
import { withEnvFiles } from './env-file.ts';
import { nameOf, readDocuments, type Reader } from './files.ts';
import { resolveHostPaths } from './host-paths.ts';
import { recordIncludedValues } from './included-values.ts';
import { interpolateTree, type Variables } from './interpolation.ts';
import { expandShortSyntax } from './long-syntax.ts';
import { merge, removeDuplicates, settleTags } from './merge.ts';
import { checkSchema } from './schema.ts';
import {
  child,
  entriesOf,
  filterEntries,
  isMap,
  itemsOf,
  mapChildren,
  rewriter,
  textOf,
  treeOf,
  withDefaults,
  withEntry,
  withoutEntry,
} from './tree.ts';

/** A document in long syntax, and the context of its `extends` and `include`. */
interface Document {
  readonly root: YamlNode;
  readonly file: string;
  readonly directory: string;
  readonly variables: Variables;
}

const INCLUDED_KEYS = new Set([
  'services',
  'jobs',
  'volumes',
  'networks',
  'secrets',
  'configs',
  'models',
]);

function prepareFile(reader: Reader, place: Omit<Document, 'root'>): Document[] {
  return readDocuments(reader, place.file).map((whole) => {
    const written =
      reader.isHeadOnly === true ? filterEntries(whole, (key) => key === 'x-skein') : whole;
    const expanded = expandShortSyntax(interpolateTree(written, place.variables, reader), reader);
    return { ...place, root: resolveHostPaths(expanded, { reader, directory: place.directory }) };
  });
}

function requireFile(reader: Reader, directory: string, reference: YamlNode): string {
  const path = textOf(reference) ?? '';
  if (/^(\w+:\/\/|git@)/.test(path))
    reader.fatal(reference.at, `"${path}" is remote. Download it, and give its local path.`);
  const file = resolve(directory, path);
  if (reader.readFile(file)) return file;
  return reader.fatal(reference.at, `there is no file ${nameOf(reader, file)}. Correct the path.`);
}

function loadExtendedFile(reader: Reader, from: Document, reference: YamlNode): Document {
  const file = requireFile(reader, from.directory, reference);
  const place = { file, directory: dirname(file), variables: from.variables };
  const roots = prepareFile(reader, place).map(({ root }) => root);
  const root = roots.reduce((base, next) => merge(base, next), treeOf(reference.at, {}));
  return { ...place, root };
}

/** `chain` holds the services that extend this one. */
function extendService(
  reader: Reader,
  document: Document,
  [section, name]: readonly ['services' | 'jobs', string],
  chain: readonly string[] = [],
): YamlNode {
  const service = child(document.root, section, name)!;
  const reference = child(service, 'extends');
  const baseName = textOf(reference, 'service');
  // An invalid `extends` stays, for the schema to report.
  if (!reference || baseName === undefined || reference.tag === '!reset') return service;
  const link = `${name} in ${nameOf(reader, document.file)}`;
  if (chain.includes(link)) {
    const cycle = [...chain, link].join(' -> ');
    reader.fatal(reference.at, `"extends" forms a cycle: ${cycle}. Remove one of them.`);
  }
  if (entriesOf(reference).some(([key]) => key !== 'service' && key !== 'file')) return service;
  const file = child(reference, 'file');
  const other = file ? loadExtendedFile(reader, document, file) : document;
  if (!child(other.root, section, baseName)) {
    const missing = `${nameOf(reader, other.file)} has no ${section.slice(0, -1)} "${baseName}" to extend`;
    reader.fatal(reference.at, `${missing}. Correct the name, or set "file".`);
  }
  const base = extendService(reader, other, [section, baseName], [...chain, link]);
  const merged = merge(base, { ...withoutEntry(service, 'extends'), tag: undefined }, [
    'services',
    name,
  ]);
  return { ...service, value: merged.value };
}

function loadIncluded(
  reader: Reader,
  from: Document,
  include: YamlNode,
  chain: readonly string[],
): YamlNode {
  const files = itemsOf(child(include, 'path')).map((path) =>
    requireFile(reader, from.directory, path),
  );
  if (files.length === 0) reader.fatal(include.at, 'the include names no file. Set "path".');
  const repeated = files.find((file) => chain.includes(file));
  if (repeated !== undefined) {
    const cycle = [...chain, repeated].map((file) => nameOf(reader, file)).join(' -> ');
    reader.fatal(include.at, `"include" forms a cycle: ${cycle}. Remove one of them.`);
  }
  const directory = resolve(
    from.directory,
    textOf(include, 'project_directory') ?? dirname(files[0]!),
  );
  const named = itemsOf(child(include, 'env_file'));
  const envFiles = named
    .filter(({ value }) => value !== '/dev/null')
    .map((path) => requireFile(reader, from.directory, path));
  const paths = named.length > 0 ? envFiles : [join(directory, '.env')];
  const variables = withEnvFiles(reader, from.variables, paths);
  const project = loadProject(reader, { files, directory, variables }, chain);
  recordIncludedValues(reader, project, variables);
  return filterEntries(project, (key) => INCLUDED_KEYS.has(key));
}

function resolveDocument(reader: Reader, document: Document, chain: readonly string[]): YamlNode {
  let { root } = document;
  const version = child(root, 'version');
  if (version)
    reader.warn('obsolete-key', version.at, '"version" is obsolete and ignored. Remove it.');
  const includes = child(root, 'include');
  if (includes) {
    // The key is gone by the time the merged project is validated.
    if (includes.value !== null)
      checkSchema(withEntry(treeOf(root.at, {}), 'include', includes), reader);
    reader.throwErrors();
    root = itemsOf(includes).reduce(
      (own, include) =>
        merge(loadIncluded(reader, document, include, [...chain, document.file]), own),
      withoutEntry(root, 'include'),
    );
  }
  return mapChildren(root, (definitions, section) =>
    (section === 'services' || section === 'jobs') && isMap(definitions)
      ? mapChildren(definitions, (_, name) =>
          extendService(reader, { ...document, root }, [section, String(name)]),
        )
      : definitions,
  );
}

/** Applies the defaults that differ between a project and those that it includes. */
const applySourceDefaults = rewriter<ProjectSource>({
  'services.*.build': (build, { directory }) =>
    isMap(build) ? withDefaults(build, { context: directory }) : build,
  'services.*.environment.*': (node, { variables }, path) =>
    node.value === null ? { ...node, value: variables.get(String(path.at(-1))) ?? null } : node,
});

/** `chain` holds the files that include this project. The result has not been validated. */
export function loadProject(
  reader: Reader,
  source: ProjectSource,
  chain: readonly string[] = [],
): YamlNode {
  const { files, directory, variables } = source;
  const merged = files
    .flatMap((file) => prepareFile(reader, { file, directory, variables }))
    .map((document) => resolveDocument(reader, document, chain))
    .reduce(
      (base, next) => removeDuplicates(settleTags(merge(base, next)), undefined),
      treeOf(`${nameOf(reader, files[0]!)}:1`, {}),
    );
  return applySourceDefaults(merged, source);
}
