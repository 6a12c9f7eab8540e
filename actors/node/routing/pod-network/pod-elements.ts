// Records which nftables set elements of the pod network were written for which machine. Pure.

import type { Family, RulesetChange } from '../nftables/ruleset.ts';

export interface ElementChange {
  readonly family: Family;
  readonly change: RulesetChange;
}

export interface WrittenElements {
  /** Replaces the elements of an owner, given as `FAMILY SET KEY`. An element stays while any owner has it. */
  readonly assign: (owner: string, elements: readonly string[]) => readonly ElementChange[];
  readonly owners: () => readonly string[];
}

export function createWrittenElements(): WrittenElements {
  const elementsOf = new Map<string, readonly string[]>();
  const counts = new Map<string, number>();
  const count = (text: string, step: 1 | -1): readonly ElementChange[] => {
    const owners = (counts.get(text) ?? 0) + step;
    if (owners === 0) counts.delete(text);
    else counts.set(text, owners);
    if (owners > (step === 1 ? 1 : 0)) return [];
    const [family, set, key] = text.split(' ') as [Family, string, string];
    return [{ family, change: { type: step === 1 ? 'element' : 'no-element', in: set, key } }];
  };
  return {
    assign: (owner, next) => {
      const old = elementsOf.get(owner) ?? [];
      if (next.length === 0) elementsOf.delete(owner);
      else elementsOf.set(owner, next);
      return [
        ...old.filter((text) => !next.includes(text)).flatMap((text) => count(text, -1)),
        ...next.filter((text) => !old.includes(text)).flatMap((text) => count(text, 1)),
      ];
    },
    owners: () => [...elementsOf.keys()],
  };
}
