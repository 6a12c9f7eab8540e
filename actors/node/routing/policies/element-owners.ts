// Tracks the owner of each nftables set element, so that removing an old pod does not remove a new pod's reused
// address. Pure.

import type { RulesetChange } from '../nftables/ruleset.ts';

export type Element = Extract<RulesetChange, { readonly type: 'element' }>;

export interface ElementLedger {
  /** Replaces all elements of `owner`. An address that had another owner passes to the latest one. */
  readonly replace: (owner: string, elements: readonly Element[]) => readonly RulesetChange[];
  readonly add: (owner: string, element: Element) => readonly RulesetChange[];
  /** Forgets these sets with all their elements, after the sets were deleted. */
  readonly forget: (sets: ReadonlySet<string>) => void;
  readonly owners: () => Iterable<string>;
  /** The number of elements in all sets. */
  readonly size: () => number;
}

const nameOf = ({ in: set, key }: Element): string => `${set} ${key}`;

export function createElementLedger(): ElementLedger {
  const owned = new Map<string, Map<string, Element>>();
  const ownerOf = new Map<string, string>();

  const add = (owner: string, element: Element): readonly RulesetChange[] => {
    const name = nameOf(element);
    const own = owned.get(owner) ?? new Map<string, Element>();
    const isThere = ownerOf.get(name) === owner && own.get(name)?.value === element.value;
    owned.set(owner, own.set(name, element));
    ownerOf.set(name, owner);
    return isThere ? [] : [element];
  };
  const drop = (owner: string, name: string): readonly RulesetChange[] => {
    const { in: set, key } = owned.get(owner)!.get(name)!;
    owned.get(owner)!.delete(name);
    if (owned.get(owner)!.size === 0) owned.delete(owner);
    if (ownerOf.get(name) !== owner) return [];
    ownerOf.delete(name);
    return [{ type: 'no-element', in: set, key }];
  };

  return {
    add,
    replace: (owner, elements) => {
      const wanted = new Set(elements.map(nameOf));
      const old = [...(owned.get(owner)?.keys() ?? [])].filter((name) => !wanted.has(name));
      return [
        ...old.flatMap((name) => drop(owner, name)),
        ...elements.flatMap((element) => add(owner, element)),
      ];
    },
    forget: (sets) => {
      for (const [owner, own] of owned) {
        for (const [name, element] of own) if (sets.has(element.in)) drop(owner, name);
      }
    },
    owners: () => [...owned.keys()],
    size: () => ownerOf.size,
  };
}
