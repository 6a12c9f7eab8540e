// Parses the node names of `skein cordon`, `uncordon` and `drain`.

import { wrongUsage } from '../shell/failure.ts';

/** Reads node names; `peer-1` and `node/peer-1` mean the same. Throws a usage error when there is none. */
export function nodeNames(positionals: readonly string[]): readonly string[] {
  if (positionals.length === 0) throw wrongUsage('Specify a node.');
  return positionals.map((arg) => arg.replace(/^(nodes?|no)\//, ''));
}
