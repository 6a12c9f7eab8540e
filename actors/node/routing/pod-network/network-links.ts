// The port for links, routes and neighbours of this machine, and the form in which they are wanted.

import type { Result } from '../../../../runtime/index.ts';

/** One thing that the kernel should have. Both texts are commands of a shell that may be repeated. */
export interface LinkEntry {
  /** `ip route replace …` */
  readonly put: string;
  readonly drop: string;
  /** For links and sysctls: each item lists texts that one line of the kernel's state has. See kernel-drift.ts. */
  readonly expected?: readonly (readonly string[])[];
}

/** By names that say what there can be only one of, such as `route 10.244.2.0/24`; links come first. */
export type LinkEntries = ReadonlyMap<string, LinkEntry>;

export interface NetworkLinks {
  /** Runs all commands, one after the other. Fails with what was said about those that failed. */
  readonly run: (commands: readonly string[]) => Promise<Result<void>>;
  /** What one command prints; it may fail without harm, and then prints nothing. */
  readonly ask: (command: string) => Promise<Result<string>>;
  /** What there is in the kernel stays. */
  readonly close: () => void;
}

/** The commands that lead from one state to another: first what is new, then what goes, the last one first. */
export function linkCommands(old: LinkEntries, next: LinkEntries): readonly string[] {
  const added = [...next].filter(([name, { put }]) => old.get(name)?.put !== put);
  const removed = [...old].filter(([name]) => !next.has(name)).toReversed();
  return [...added.map(([, { put }]) => put), ...removed.map(([, { drop }]) => drop)];
}

/** The same without what the kernel was told, so that all of it is told once more. */
export const untold = (entries: LinkEntries): LinkEntries =>
  new Map([...entries].map(([name, { drop }]) => [name, { put: '', drop }]));
