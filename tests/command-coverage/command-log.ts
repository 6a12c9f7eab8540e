// Records the `skein` command lines that succeed in tests, if `SKEIN_COMMAND_LOG` names a file.

import { appendFileSync } from 'node:fs';

export const COMMAND_LOG_VARIABLE = 'SKEIN_COMMAND_LOG';

/** Enough for leading flags and a name. Short lines of several processes do not mix. */
const WORDS_LIMIT = 12;
const WORD_LENGTH_LIMIT = 40;
const HAS_NO_EFFECT = /^(--help|-h|--dry-run(=.*)?)$/;

/** `words` follow the program's name. */
export function recordCommand(words: readonly string[], exitCode: number | null | undefined): void {
  const log = process.env[COMMAND_LOG_VARIABLE];
  if (log === undefined || exitCode !== 0 || words.some((word) => HAS_NO_EFFECT.test(word))) return;
  const kept = words.slice(0, WORDS_LIMIT).map((word) => word.slice(0, WORD_LENGTH_LIMIT));
  appendFileSync(log, `${JSON.stringify(kept)}\n`);
}

/** `argv` is that of any program, and may run `skein` through others, such as `ip netns exec`. */
export function recordProgram(argv: readonly string[], exitCode: number | null): void {
  const at = argv.findIndex((word) => /(^|\/)skein(\.js)?$/.test(word));
  if (at >= 0) recordCommand(argv.slice(at + 1), exitCode);
}

/** The `skein` commands whose failure would end a script under `sh -e`: none in a pipeline, condition or quotes. */
export const commandsInScript = (script: string): readonly (readonly string[])[] =>
  script
    .replaceAll(/'[^']*'|"[^"]*"/g, 'TEXT')
    .split(/[\n;]/)
    .filter((statement) => !/[|&]/.test(statement.replaceAll('2>&1', '')))
    .map((statement) => statement.trim().split(/\s+/))
    .filter(([program]) => program === 'skein' || program === './skein')
    .map((words) => words.slice(1));
