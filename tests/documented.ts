// Extracts the commands and manifests from the user documentation, for tests that run them.

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseAllDocuments } from 'yaml';
import { parseArguments } from '../cli/shell/arguments.ts';
import { fromDockerLine } from '../cli/compose/project-flags.ts';
import type { Command } from '../cli/shell/command.ts';
import { commands } from '../cli/command-table.ts';

export interface CommandLine {
  /** The file and the line's text, as `FILE: TEXT`. */
  readonly at: string;
  /** The program first. */
  readonly words: readonly string[];
}

export interface Manifest {
  readonly at: string;
  readonly text: string;
}

const markdownOf = (folder: string): readonly string[] =>
  readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.md'))
    .map((name) => join(folder, name));

const folders = readdirSync('.').filter((name) => ['docs', 'examples'].includes(name));

/** The documents written for users. */
export const userDocuments: readonly string[] = ['README.md', ...folders.flatMap(markdownOf)];

/** The commands of a block with prompts and output. Those of tutorials, whose prompts name a host, are run by tests/acceptance/. */
const promptedLines = (block: string): string => (block.match(/(?<=^[$#] ).*/gm) ?? []).join('\n');

/** Fenced and indented blocks, and tables of commands. */
function blocksOf(text: string): readonly string[] {
  const fenced = [...text.matchAll(/^```([^\n]*)\n([\s\S]*?)^```/gm)].flatMap(
    ([, language, block]) => (language === 'console' ? promptedLines(block!) : block!),
  );
  const rest = text.replace(/^```[\s\S]*?^```/gm, '');
  const indented = [...rest.matchAll(/(?:^ {4}.*\n?)+/gm)].map(([block]) =>
    block.replace(/^ {4}/gm, ''),
  );
  const tables = [...rest.matchAll(/^\| command \| effect \|\n(?:\|.*\n)+/gm)].map(([table]) =>
    (table.match(/(?<=^\| `)[^`]+(?=` \|)/gm) ?? []).join('\n'),
  );
  return [...fenced, ...indented, ...tables];
}

/** Splits a command line into arguments. Undefined if the line uses syntax that needs a shell. */
function wordsOf(line: string): readonly string[] | undefined {
  const words = line.match(/(?:'[^']*'|"[^"]*"|[^\s'"])+/g) ?? [];
  if (words.some((word) => /^(?:[|<>&;]|&&)/.test(word))) return undefined;
  return words.map((word) => word.replace(/^(['"])(.*)\1$/, '$2'));
}

/** The command lines of a document, without prompts and without remarks after a `#` or a wide gap. */
export function commandLines(path: string): readonly CommandLine[] {
  return blocksOf(readFileSync(path, 'utf8')).flatMap((block) =>
    block
      .replace(/\\\n\s*/g, '')
      .split('\n')
      .map((line) => line.replace(/^\$ /, '').replace(/(?:\s+#\s| {2,}|\t).*$/, ''))
      .filter((line) => /^(?:npx --no )?(?:skein|kubectl) /.test(line))
      .flatMap((line) => {
        const words = wordsOf(line.replace(/^npx --no /, ''));
        return words === undefined ? [] : [{ at: `${path}: ${line}`, words }];
      }),
  );
}

/** The `skein` command that a line invokes. Throws a usage error as the program would. */
export function commandOf({ words: [, ...typed] }: CommandLine): Command {
  const line = fromDockerLine(typed, commands);
  const named = [2, 1].flatMap((length) => {
    const name = line.slice(0, length).join(' ');
    return commands.filter((one) => one.name === name);
  });
  const [command] = named;
  if (command === undefined) throw new Error(`there is no command ${line[0]}`);
  parseArguments(command, line.slice(command.name.split(' ').length));
  return command;
}

const isManifest = (text: string): boolean =>
  parseAllDocuments(text).some((document) => {
    const object = document.errors.length === 0 ? (document.toJS() as unknown) : undefined;
    // An AuthenticationConfiguration is a file for `skein user oidc`, not an object of the API.
    return (
      typeof object === 'object' &&
      object !== null &&
      'kind' in object &&
      object.kind !== 'AuthenticationConfiguration'
    );
  });

/** Every manifest in a document, and every file of examples/ that is one. A chart's templates are not. */
export function manifests(): readonly Manifest[] {
  const files = readdirSync('examples', { recursive: true, encoding: 'utf8' })
    .filter((name) => /\.(?:ya?ml|json)$/.test(name) && !name.includes('/templates/'))
    .map((name) => join('examples', name))
    .map((at) => ({ at, text: readFileSync(at, 'utf8') }));
  const written = userDocuments.flatMap((path) =>
    blocksOf(readFileSync(path, 'utf8')).map((text) => ({ at: `${path}:\n${text}`, text })),
  );
  return [...files, ...written].filter(({ text }) => isManifest(text));
}
