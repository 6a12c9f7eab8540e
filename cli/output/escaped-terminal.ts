// Escapes control characters in all text that a command prints, because much of it comes from other users' objects.

import { isTerminal } from './shown-text.ts';
import type { Terminal } from '../shell/terminal.ts';
import { visible } from './table.ts';

const escaped = (text: string): string => text.replace(/[^\n\t]+/g, visible);

const DATA_FORMAT = /^(json|yaml)/;

/** `format` is the value of `--output`. JSON, JSONPath and YAML stay exact unless a person reads them. */
export function escapedTerminal(terminal: Terminal, format = ''): Terminal {
  const isData = DATA_FORMAT.test(format) && !isTerminal(terminal.outStream);
  return {
    ...terminal,
    out: isData ? terminal.out : (text) => terminal.out(escaped(text)),
    err: (text) => terminal.err(escaped(text)),
  };
}
