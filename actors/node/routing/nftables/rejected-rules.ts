// Finds the rules that the kernel rejects, by bisection in a trial table that no packet traverses.

import type { NftProgram } from './nft-port.ts';
import { elementCommands, ownerOf, printElement, printTable } from './table-content.ts';
import type { NamedSet } from './table-content.ts';

export interface RejectedRule {
  /** A chain, or the owner of elements: `chain only-tcp-1`, `default/web:80`. */
  readonly name: string;
  readonly why: string;
}

/** A table to be filled step by step. */
export interface TrialTable {
  /** Replaces any earlier trial table with one that has all sets and chains, but no content that could be rejected. */
  readonly begin: string;
  /** The units that can be left out individually. Chains come before the elements that jump to them. */
  readonly names: readonly string[];
  readonly fill: (names: readonly string[]) => string;
  readonly end: string;
}

export const chainNamed = (name: string): string => `chain ${name}`;

/** `fixed` are the chains that were validated earlier, without the base chains, so no packet enters this table. */
export function trialTable(
  at: string,
  sets: ReadonlyMap<string, NamedSet>,
  fixed: readonly (readonly [string, readonly string[]])[],
  chains: ReadonlyMap<string, readonly string[]>,
): TrialTable {
  const empty = [...sets].map(([name, set]) => [name, { ...set, elements: new Map() }] as const);
  const unfilled = [...chains.keys()].map((name) => [name, []] as const);
  const rules = new Map([...chains].map(([name, all]) => [chainNamed(name), { name, all }]));
  const elements = new Map<string, (readonly [string, string])[]>();
  for (const [set, { elements: all }] of sets) {
    for (const [key, element] of all) {
      const owner = ownerOf(set, key, element.of);
      elements.getOrInsert(owner, []).push([set, printElement(key, element)]);
    }
  }
  const fill = (names: readonly string[]): string => {
    const bySet = new Map<string, string[]>();
    for (const [set, text] of names.flatMap((name) => elements.get(name) ?? [])) {
      bySet.getOrInsert(set, []).push(text);
    }
    const wanted = names.flatMap((name) => rules.get(name) ?? []);
    return [
      ...wanted.flatMap(({ name, all }) => all.map((rule) => `add rule ${at} ${name} ${rule}`)),
      ...[...bySet].flatMap(([set, texts]) => elementCommands('add', at, set, texts)),
    ].join('; ');
  };
  return {
    begin: printTable(at, empty, [...fixed, ...unfilled]),
    names: [...rules.keys(), ...elements.keys()],
    fill,
    end: `delete table ${at}`,
  };
}

/** Empty if no trial can run now, so that valid rules are not blamed when nft is out of memory. */
export async function findRejectedRules(
  program: Pick<NftProgram, 'write'>,
  { begin, names: all, fill, end }: TrialTable,
): Promise<readonly RejectedRule[]> {
  const refusedAmong = async (names: readonly string[]): Promise<readonly RejectedRule[]> => {
    const commands = fill(names);
    const written = commands === '' || (await program.write(commands));
    if (written === true || written.ok) return [];
    if (names.length === 1) return [{ name: names[0]!, why: written.error.message }];
    const half = names.length >> 1;
    const first = await refusedAmong(names.slice(0, half));
    return [...first, ...(await refusedAmong(names.slice(half)))];
  };
  const begun = await program.write(begin);
  const refused = begun.ok ? await refusedAmong(all) : [];
  const ended = await program.write(end);
  return ended.ok ? refused : [];
}
