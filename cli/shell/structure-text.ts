// Parses fields that are given as JSON or YAML in a flag or a file.

import { readYaml } from '../../runtime/index.ts';
import { wrongUsage } from './failure.ts';

/** The object or list in the text. `source` names the flag or the file in error messages. */
export function structureOf(text: string, source: string): object {
  const read = readYaml(text);
  if (!read.ok) {
    throw wrongUsage(`${source} is neither JSON nor YAML: ${read.error.message}`);
  }
  const [value, ...more] = read.value;
  if (more.length > 0) {
    throw wrongUsage(`${source} holds ${read.value.length} documents: give one.`);
  }
  if (typeof value === 'object' && value !== null) return value;
  throw wrongUsage(`${source} must hold fields, not ${JSON.stringify(value)}.`);
}
