// Builds whole OpenAPI documents, one path or definition after the other.

import type { Pace } from '../../../runtime/index.ts';
import { hash64 } from '../../kinds/values/stable-hash.ts';
import type { GroupVersion } from '../discovery/catalog.ts';
import type { JsonObject } from '../request/json-object.ts';
import { createAssembly, type Assembly, type Document } from './assembly.ts';
import { contentsOf, type Contents } from './contents.ts';
import { pathItemV2 } from './document-v2.ts';
import { pathItemV3 } from './document-v3.ts';
import { definitionBytes, headBytes, pathBytes } from './gnostic.ts';
import type { ForeignContents } from './foreign-contents.ts';
import type { Path } from './operations.ts';

const TITLE = 'Kubernetes';

/** Adds the members of a JSON object, without its braces. */
async function addMembers<T>(
  assembly: Assembly,
  entries: readonly T[],
  member: (entry: T) => readonly [string, JsonObject],
): Promise<void> {
  let comma = '';
  for (const entry of entries) {
    const [name, value] = member(entry);
    await assembly.add(`${comma}${JSON.stringify(name)}:${JSON.stringify(value)}`);
    comma = ',';
  }
}

const addPaths = (
  assembly: Assembly,
  { paths }: Contents,
  pathItem: (path: Path) => JsonObject,
): Promise<void> => addMembers(assembly, paths, (path) => [path.path, pathItem(path)]);

const addDefinitions = (assembly: Assembly, { definitions }: Contents): Promise<void> =>
  addMembers(assembly, definitions, ({ name, make }) => [name, make()]);

const infoOf = (version: string): string => JSON.stringify({ title: TITLE, version });

/** Builds a document from the served resources. */
export type Build = (
  catalog: readonly GroupVersion[],
  version: string,
  pace: Pace,
) => Promise<Document>;

/** OpenAPI v3 in JSON. */
export const buildV3: Build = async (catalog, version, pace) => {
  const contents = await contentsOf('v3', catalog, pace);
  const assembly = createAssembly(pace);
  await assembly.add(`{"openapi":"3.0.0","info":${infoOf(version)},"paths":{`);
  await addPaths(assembly, contents, pathItemV3);
  await assembly.add('},"components":{"schemas":{');
  await addDefinitions(assembly, contents);
  await assembly.add('}}}');
  return assembly.finish();
};

/** The part of an OpenAPI v2 document that describes a subset of the groups and versions. */
export interface Piece {
  readonly paths: Document;
  readonly definitions: Document;
  /** The names of the definitions. */
  readonly names: readonly string[];
}

/** An encoding of OpenAPI v2, which describes all groups in one document. */
export interface FormV2 {
  /**
   * `isBrought` is true for custom kinds. The definitions that they share with built-in kinds are in the built-in
   * piece.
   */
  readonly piece: (
    catalog: readonly GroupVersion[],
    isCustom: boolean,
    pace: Pace,
  ) => Promise<Piece>;
  /** The part of an extension API server, as that server wrote it. */
  readonly foreign: (contents: ForeignContents, pace: Pace) => Promise<Piece>;
  readonly whole: (version: string, pieces: readonly Piece[]) => Document;
}

const contentsOfPiece = async (
  catalog: readonly GroupVersion[],
  isCustom: boolean,
  pace: Pace,
): Promise<Contents> => {
  const { paths, definitions } = await contentsOf('v2', catalog, pace);
  return { paths, definitions: definitions.filter((one) => !isCustom || one.isCustom) };
};

const finished = (
  paths: Assembly,
  definitions: Assembly,
  named: readonly { readonly name: string }[],
): Piece => ({
  paths: paths.finish(),
  definitions: definitions.finish(),
  names: named.map(({ name }) => name),
});

const joined = (parts: readonly (string | Uint8Array)[], pieces: readonly Piece[]): Document => ({
  bytes: Buffer.concat(parts.map((part) => (typeof part === 'string' ? Buffer.from(part) : part))),
  hash: hash64(pieces.map(({ paths, definitions }) => paths.hash + definitions.hash).join()),
});

/** Members of a JSON object that come from several pieces. */
const members = (all: readonly Document[]): readonly (string | Uint8Array)[] =>
  all
    .filter(({ bytes }) => bytes.length > 0)
    .flatMap(({ bytes }, i) => (i === 0 ? [bytes] : [',', bytes]));

export const JSON_V2: FormV2 = {
  piece: async (catalog, isCustom, pace) => {
    const contents = await contentsOfPiece(catalog, isCustom, pace);
    const paths = createAssembly(pace);
    const definitions = createAssembly(pace);
    await addPaths(paths, contents, pathItemV2);
    await addDefinitions(definitions, contents);
    return finished(paths, definitions, contents.definitions);
  },
  foreign: async ({ paths: items, definitions: schemas }, pace) => {
    const paths = createAssembly(pace);
    const definitions = createAssembly(pace);
    await addMembers(paths, items, ({ name, value }) => [name, value]);
    await addMembers(definitions, schemas, ({ name, value }) => [name, value]);
    return finished(paths, definitions, schemas);
  },
  whole: (version, pieces) =>
    joined(
      [
        `{"swagger":"2.0","info":${infoOf(version)},"paths":{`,
        ...members(pieces.map(({ paths }) => paths)),
        '},"definitions":{',
        ...members(pieces.map(({ definitions }) => definitions)),
        '}}',
      ],
      pieces,
    ),
};

export const PROTOBUF_V2: FormV2 = {
  piece: async (catalog, isCustom, pace) => {
    const contents = await contentsOfPiece(catalog, isCustom, pace);
    const paths = createAssembly(pace);
    const definitions = createAssembly(pace);
    for (const path of contents.paths) await paths.add(pathBytes(path.path, pathItemV2(path)));
    for (const { name, make } of contents.definitions) {
      await definitions.add(definitionBytes(name, make()));
    }
    return finished(paths, definitions, contents.definitions);
  },
  foreign: async ({ paths: items, definitions: schemas }, pace) => {
    const paths = createAssembly(pace);
    const definitions = createAssembly(pace);
    for (const { name, value } of items) await paths.add(pathBytes(name, value));
    for (const { name, value } of schemas) await definitions.add(definitionBytes(name, value));
    return finished(paths, definitions, schemas);
  },
  whole: (version, pieces) =>
    joined(
      [
        headBytes(TITLE, version),
        ...pieces.map(({ paths }) => paths.bytes),
        ...pieces.map(({ definitions }) => definitions.bytes),
      ],
      pieces,
    ),
};
