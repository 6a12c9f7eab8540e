// Records which kernel entries were written for which machine, so that one machine's change touches only its entries.
// Pure.

import type { LinkEntries, LinkEntry } from './network-links.ts';

export interface WrittenEntries {
  /** Replaces the entries of an owner, and returns the commands that write the new and changed ones. */
  readonly assign: (owner: string, entries: LinkEntries) => readonly string[];
  /**
   * The commands that remove the entries that have lost their owner, in reverse order. They run after all additions,
   * since an entry may move to another owner.
   */
  readonly takeRemovals: () => readonly string[];
  /** Marks an entry as not applied, and returns its owner. */
  readonly markUnapplied: (name: string) => string | undefined;
  /** Marks all entries as not applied and without owner, and adds `found` to them. */
  readonly disown: (found?: LinkEntries) => void;
  /** The entries that no owner has claimed since `disown`. */
  readonly unclaimed: () => LinkEntries;
  /** Gives up the unclaimed entries, except for `retained`. */
  readonly releaseUnclaimed: (retained: LinkEntries) => void;
  readonly all: () => LinkEntries;
  readonly get: (name: string) => LinkEntry | undefined;
}

export function createWrittenEntries(): WrittenEntries {
  const entries = new Map<string, LinkEntry>();
  const ownerOf = new Map<string, string>();
  const namesOf = new Map<string, readonly string[]>();
  const unclaimed = new Set<string>();
  const released = new Set<string>();

  const markUnapplied = (name: string): string | undefined => {
    const entry = entries.get(name);
    if (entry !== undefined) entries.set(name, { put: '', drop: entry.drop });
    return ownerOf.get(name);
  };

  return {
    assign: (owner, next) => {
      for (const name of namesOf.get(owner) ?? []) {
        if (next.has(name) || ownerOf.get(name) !== owner) continue;
        ownerOf.delete(name);
        released.add(name);
      }
      if (next.size === 0) namesOf.delete(owner);
      else namesOf.set(owner, [...next.keys()]);
      return [...next].flatMap(([name, entry]) => {
        const isWritten = entries.get(name)?.put === entry.put;
        entries.set(name, entry);
        ownerOf.set(name, owner);
        unclaimed.delete(name);
        released.delete(name);
        return isWritten ? [] : [entry.put];
      });
    },
    takeRemovals: () => {
      const commands = [...released].map((name) => entries.get(name)!.drop).toReversed();
      for (const name of released) entries.delete(name);
      released.clear();
      return commands;
    },
    markUnapplied,
    disown: (found = new Map()) => {
      for (const name of entries.keys()) markUnapplied(name);
      for (const [name, entry] of found) entries.set(name, entry);
      for (const names of [ownerOf, namesOf, released]) names.clear();
      for (const name of entries.keys()) unclaimed.add(name);
    },
    unclaimed: () => new Map([...unclaimed].map((name) => [name, entries.get(name)!])),
    releaseUnclaimed: (retained) => {
      for (const name of unclaimed) {
        if (retained.has(name)) continue;
        unclaimed.delete(name);
        released.add(name);
      }
    },
    all: () => new Map(entries),
    get: (name) => entries.get(name),
  };
}
