// What one table holds and what the kernel has of it: gives the next transaction, or the whole table, as text. Pure.

import { assert } from '../../../../runtime/index.ts';
import { elementsIn, isFilledByKernel, listSets } from './affinity-entries.ts';
import type { Choosing, Family, Hook, PacketChange, PacketPart } from './ruleset.ts';
import { chainNamed, trialTable } from './rejected-rules.ts';
import type { TrialTable } from './rejected-rules.ts';
import { tableCheck } from './table-drift.ts';
import type { TableCheck } from './table-drift.ts';
import { elementCommands, ownerOf, printElement, printTable } from './table-content.ts';
import type { Element, NamedSet } from './table-content.ts';

/** The name of this peer's tables, one for each family. Nothing outside them is touched. */
export const TABLE_NAME = 'skein';
const TRIAL_NAME = 'skein-trial';
/** Always there, so that one can ask for the table without reading it, which takes long for a large one. */
const HERE = { name: 'here', holds: 'type inet_proto;', key: 'tcp' };

/** What a chain has instead of rules that the kernel refuses. */
const CLOSED = ['drop'];

/**
 * NAT comes before that of others, because the first rule wins: a published port of another program must not take a
 * Service's packets.
 */
const hookPlaces: Readonly<Record<Hook, string>> = {
  untracked: 'type filter hook prerouting priority -300;',
  arrive: 'type nat hook prerouting priority -110;',
  start: 'type nat hook output priority -110;',
  leave: 'type nat hook postrouting priority 90;',
  pass: 'type filter hook forward priority 10;',
  machine: 'type filter hook input priority 10;',
  answer: 'type filter hook output priority 10;',
};

export interface PacketTable {
  /** A command that changes nothing, and fails when the table is not there. */
  readonly look: string;
  readonly removal: string;
  readonly change: (changes: readonly PacketChange[]) => void;
  /**
   * Commands that lead from what the kernel has to what is wanted; none when nothing has changed. They count as done,
   * so what follows a failure is `whole`.
   */
  readonly changes: () => readonly string[];
  /**
   * Commands that remove chains and sets that nothing leads to any more. Older kernels refuse that for a moment after
   * the last change, and then the next call has them again.
   */
  readonly leftovers: () => readonly string[];
  /** Notes that the leftovers until now are gone. */
  readonly swept: () => void;
  /** Prints what the kernel alone knows, for `whole`; undefined while there is no such thing. */
  readonly recall: () => string | undefined;
  /** The table as a file for nft, which replaces the one that is there, if any. `recalled` is what that printed. */
  readonly whole: (recalled?: string) => string;
  /** Compares the kernel's table with this one. All changes must have been written. */
  readonly check: () => TableCheck;
  readonly trial: () => TrialTable;
  /**
   * Leaves out what has one of the names of the trial, until it changes. Who comes to such a chain is refused: it may
   * be a policy's.
   */
  readonly leaveOut: (names: readonly string[]) => void;
}

/** What the kernel has where something is wanted since; null when it is not there. */
type Before<V> = Map<string, V | null>;

interface KeptSet extends NamedSet {
  readonly elements: Map<string, Element>;
  readonly before: Before<string>;
}

export function createPacketTable(
  family: Family,
  parts: readonly PacketPart[],
  choosing: Choosing = 'numbers',
): PacketTable {
  const sets = new Map<string, KeptSet>();
  const chains = new Map<string, readonly string[]>();
  const fixed = new Map<string, readonly string[]>();
  const chainsBefore: Before<readonly string[]> = new Map();
  const newSets = new Set<string>();
  const goneSets = new Map<string, string>();
  /** In the kernel, but no longer wanted. */
  const oldChains = new Set<string>();
  const oldSets = new Map<string, string>();
  const leftOut = new Set<string>();
  /** What has changed since the trial, which says nothing of it. Undefined while there is none. */
  let sinceTrial: Set<string> | undefined;

  const addSet = (kind: string, name: string, holds: string): void => {
    assert(!sets.has(name), `two parts have a set ${name}`);
    sets.set(name, { kind, holds, elements: new Map(), before: new Map() });
  };
  for (const part of parts) {
    for (const [words, holds] of Object.entries(part.sets(family, choosing))) {
      const [kind = '', name = ''] = words.split(' ');
      addSet(kind, name, holds);
    }
    for (const [name, rules] of Object.entries(part.chains(family))) {
      assert(!fixed.has(name) && !(name in hookPlaces), `two parts have a chain ${name}`);
      fixed.set(name, rules);
    }
  }
  for (const hook of Object.keys(hookPlaces) as Hook[]) {
    fixed.set(hook, [hookPlaces[hook], ...parts.flatMap((part) => part.hooks(family)[hook] ?? [])]);
  }

  const setNamed = (name: string): KeptSet => {
    const set = sets.get(name);
    assert(set !== undefined, `there is no set ${name}`);
    return set;
  };
  /** The kernel has nothing of what was left out, and gets all of it with the next transaction. */
  const bringBack = (name: string): void => {
    if (!leftOut.delete(name)) return;
    for (const [at, { elements, before }] of sets) {
      for (const [key, { of }] of elements) {
        if (ownerOf(at, key, of) === name) before.set(key, null);
      }
    }
  };
  const put = (name: string, key: string, next: Element | undefined): void => {
    const { elements, before } = setNamed(name);
    const old = elements.get(key);
    if (old?.value === next?.value) return;
    const isWatched = leftOut.size > 0 || sinceTrial !== undefined;
    for (const each of isWatched ? [old, next] : []) {
      if (each === undefined) continue;
      const owner = ownerOf(name, key, each.of);
      sinceTrial?.add(owner);
      bringBack(owner);
    }
    if (!before.has(key)) before.set(key, old?.value ?? null);
    if (next === undefined) elements.delete(key);
    else elements.set(key, next);
  };
  const putChain = (name: string, rules: readonly string[] | undefined): void => {
    assert(!fixed.has(name), `the chain ${name} is fixed`);
    const old = chains.get(name);
    if (old === rules || (rules !== undefined && sameRules(old, rules))) return;
    sinceTrial?.add(chainNamed(name));
    const isLeftOut = leftOut.delete(chainNamed(name));
    if (!chainsBefore.has(name)) chainsBefore.set(name, isLeftOut ? CLOSED : (old ?? null));
    if (rules === undefined) chains.delete(name);
    else chains.set(name, rules);
  };
  const apply = (change: PacketChange): void => {
    switch (change.type) {
      case 'element':
        return put(change.in, change.key, { value: change.value ?? '', of: change.of });
      case 'no-element':
        return put(change.in, change.key, undefined);
      case 'chain':
        return putChain(change.name, change.rules);
      case 'no-chain':
        return putChain(change.name, undefined);
      case 'set': {
        const kept = sets.get(change.name);
        assert(kept === undefined || kept.holds === change.holds, `another set ${change.name}`);
        if (kept !== undefined) return;
        addSet('set', change.name, change.holds);
        newSets.add(change.name);
        return;
      }
      case 'no-set': {
        const kept = sets.get(change.name);
        sets.delete(change.name);
        // It counts as left over from the next transaction on, not among those that are being removed now.
        if (kept !== undefined && !newSets.delete(change.name))
          goneSets.set(change.name, kept.holds);
      }
    }
  };

  addSet('set', HERE.name, HERE.holds);
  setNamed(HERE.name).elements.set(HERE.key, { value: '', of: undefined });

  const at = `${family} ${TABLE_NAME}`;
  const setCommands = (): string[] => {
    for (const [name, holds] of goneSets) oldSets.set(name, holds);
    return [...newSets].flatMap((name) => {
      const { holds } = setNamed(name);
      // It may still be there from before, with elements and perhaps of another type.
      const isThere = oldSets.get(name) === holds;
      const removed = oldSets.has(name) && !isThere ? [`delete set ${at} ${name}`] : [];
      oldSets.delete(name);
      return isThere
        ? [`flush set ${at} ${name}`]
        : [...removed, `add set ${at} ${name} { ${holds} }`];
    });
  };
  const chainCommands = (): string[] => {
    const changed = [...chainsBefore].flatMap(([name, old]) => {
      const rules = chains.get(name);
      return rules === undefined || sameRules(old, rules) ? [] : [{ name, rules }];
    });
    for (const { name } of changed) oldChains.delete(name);
    // All chains are there before the first rule, because rules lead to other chains.
    return [
      ...changed.flatMap(({ name }) => [`add chain ${at} ${name}`, `flush chain ${at} ${name}`]),
      ...changed.flatMap(({ name, rules }) =>
        rules.map((rule) => `add rule ${at} ${name} ${rule}`),
      ),
    ];
  };

  const forget = (): void => {
    for (const { before } of sets.values()) before.clear();
    chainsBefore.clear();
    newSets.clear();
    goneSets.clear();
  };

  return {
    removal: `add table ${at}; delete table ${at}`,
    look: `add element ${at} ${HERE.name} { ${HERE.key} }`,
    change: (changes) => changes.forEach(apply),
    changes: () => {
      const removed: string[] = [];
      const added: string[] = [];
      const prepared = [...setCommands(), ...chainCommands()];
      for (const [name, { elements, before }] of sets) {
        const changed = [...before].filter(
          ([key, old]) => (elements.get(key)?.value ?? null) !== old,
        );
        const gone = changed.filter(([, old]) => old !== null).map(([key]) => key);
        const next = changed.filter(([key]) => elements.has(key));
        removed.push(...elementCommands('delete', at, name, gone));
        const written = next.map(([key]) => printElement(key, elements.get(key)!));
        added.push(...elementCommands('add', at, name, written));
      }
      for (const [name, old] of chainsBefore) {
        if (old !== null && !chains.has(name)) oldChains.add(name);
      }
      forget();
      return [...prepared, ...removed, ...added];
    },
    leftovers: () => [
      ...[...oldChains].map((name) => `flush chain ${at} ${name}`),
      ...[...oldChains].map((name) => `delete chain ${at} ${name}`),
      ...[...oldSets.keys()].map((name) => `delete set ${at} ${name}`),
    ],
    swept: () => {
      oldChains.clear();
      oldSets.clear();
    },
    recall: () =>
      [...sets.values()].some(({ holds }) => isFilledByKernel(holds)) ? listSets(at) : undefined,
    whole: (recalled = '') => {
      forget();
      oldChains.clear();
      oldSets.clear();
      const open = [...chains].map(
        ([name, rules]) => [name, leftOut.has(chainNamed(name)) ? CLOSED : rules] as const,
      );
      const known = elementsIn(recalled);
      const filled = [...sets].map(([name, set]): readonly [string, NamedSet] => {
        const elements = isFilledByKernel(set.holds) ? known.get(name) : undefined;
        return elements === undefined
          ? [name, set]
          : [name, { ...set, elements: new Map([[elements, { value: '', of: undefined }]]) }];
      });
      return printTable(at, filled, [...fixed, ...open], (owner) => leftOut.has(owner));
    },
    check: () => {
      const sizes = new Map<string, number>();
      for (const [name, rules] of [...fixed, ...chains]) {
        sizes.set(`chain ${name}`, (leftOut.has(chainNamed(name)) ? CLOSED : rules).length);
      }
      for (const [name, { holds, elements }] of leftOut.size > 0 ? [] : sets) {
        if (!isFilledByKernel(holds)) sizes.set(`set ${name}`, elements.size);
      }
      return tableCheck(at, sizes);
    },
    trial: () => {
      sinceTrial = new Set();
      const others = [...fixed].filter(([name]) => !(name in hookPlaces));
      return trialTable(`${family} ${TRIAL_NAME}`, sets, others, chains);
    },
    leaveOut: (names) => {
      for (const name of names) if (sinceTrial?.has(name) !== true) leftOut.add(name);
      sinceTrial = undefined;
    },
  };
}

const sameRules = (a: readonly string[] | null | undefined, b: readonly string[]): boolean =>
  a?.length === b.length && a.every((rule, index) => rule === b[index]);
