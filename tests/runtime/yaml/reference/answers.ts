// The Go module's results, stored in answers.json. SKEIN_REGENERATE=1 regenerates them, which needs Go and its modules.

import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

export interface Answer {
  readonly json?: unknown;
  readonly error?: string;
  /** The error of a strict parser for a text that other parsers accept. */
  readonly strict?: string;
}

const folder = 'tests/runtime/yaml/reference';
const file = join(folder, 'answers.json');

function ask(texts: readonly string[]): Readonly<Record<string, Answer>> {
  const output = execFileSync('go', ['run', '.'], { cwd: folder, input: JSON.stringify(texts) });
  const answers = JSON.parse(output.toString()) as readonly Answer[];
  return Object.fromEntries(texts.map((text, index) => [text, answers[index]!]));
}

/** The answer to each text. */
export function answersTo(texts: readonly string[]): Readonly<Record<string, Answer>> {
  if (process.env['SKEIN_REGENERATE'] === '1') {
    const lines = Object.entries(ask(texts)).map((pair) =>
      pair.map((one) => JSON.stringify(one)).join(': '),
    );
    writeFileSync(file, `{\n${lines.join(',\n')}\n}\n`);
  }
  return JSON.parse(readFileSync(file, 'utf8')) as Readonly<Record<string, Answer>>;
}
