// Reads the text of Compose files and env files, whatever their encoding and line ends.

import { relative } from 'node:path';
import { decodeText, findPasteFault, readYamlTrees } from '../../../runtime/index.ts';
import type { YamlNode } from '../../../runtime/index.ts';
import type { Diagnostics } from './diagnostics.ts';
import { isMap } from './tree.ts';
import type { Substitutions } from './interpolation.ts';
import type { OwnEnvFiles } from './own-env-files.ts';

export interface Reader extends Diagnostics {
  /** The working directory, to which messages make file names relative. */
  readonly directory: string;
  readonly home: string | undefined;
  /** Collects the values of the secrets and configs that included projects take from their variables. */
  readonly includedValues?: Map<string, string>;
  readonly substitutions?: Substitutions;
  readonly ownEnvFiles?: OwnEnvFiles | undefined;
  /** Only the name and the `x-skein` section are read. */
  readonly isHeadOnly?: boolean;
  readonly readFile: (absolutePath: string) => Uint8Array | undefined;
}

export const nameOf = (reader: Reader, file: string): string => relative(reader.directory, file);

function decode(reader: Reader, file: string, bytes: Uint8Array): string {
  const text = decodeText(bytes);
  if (text.ok) return text.value;
  const name = nameOf(reader, file);
  if (bytes.includes(0)) reader.fatal(`${name}:1`, `${text.error.message}.`);
  // Without `stream`, some Node releases decode Windows-1252 as Latin-1, which lacks the euro sign.
  const legacy = new TextDecoder('windows-1252').decode(bytes, { stream: true });
  const line = legacy.slice(0, legacy.search(/\P{ASCII}/u)).split(/\r\n?|\n/).length;
  reader.warn(
    'file-encoding',
    `${name}:${line}`,
    'the file is not UTF-8, and is read as Windows-1252. If it has another encoding, save it as UTF-8.',
  );
  return legacy;
}

/** Undefined if there is no such file. */
export function readText(reader: Reader, file: string): string | undefined {
  const bytes = reader.readFile(file);
  const text = bytes && decode(reader, file, bytes).replaceAll(/\r\n?/g, '\n');
  if (text !== undefined) reader.ownEnvFiles?.noteText(file, text);
  return text;
}

/** The documents of a Compose file that is known to exist. */
export function readDocuments(reader: Reader, file: string): readonly YamlNode[] {
  const name = nameOf(reader, file);
  const text = readText(reader, file) ?? '';
  const refuse = (why: string): never => {
    const line = /\bline (\d+)/.exec(why)?.[1] ?? 1;
    return reader.fatal(`${name}:${line}`, `invalid YAML: ${why.replace(/^line \d+: /, '')}.`);
  };
  const trees = readYamlTrees(text, name);
  if (!trees.ok) return refuse(trees.error.message);
  const documents = trees.value.filter(({ value }) => value !== null);
  const other = documents.find((document) => !isMap(document));
  if (other === undefined) return documents;
  const cause = findPasteFault(text);
  if (cause !== undefined) return refuse(cause);
  return reader.fatal(other.at, 'a Compose file must be a map with keys such as "services".');
}
