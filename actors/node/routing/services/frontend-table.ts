// Tracks the owner of each frontend, and reference-counts the nftables objects that frontends share. A frontend has one
// owner, and other claimants wait. Pure.

import type { RulesetChange } from '../nftables/ruleset.ts';
import { NEAR } from './dnat-rules.ts';
import type { RuleObject, FrontendRules } from './dnat-rules.ts';

export interface FrontendTable {
  /** Replaces all frontends of an owner. */
  readonly put: (
    owner: string,
    places: ReadonlyMap<string, FrontendRules>,
  ) => {
    readonly changes: readonly RulesetChange[];
    /** Frontends that may have stale conntrack entries, as `ADDRESS . PROTOCOL . PORT`. */
    readonly left: readonly string[];
  };
  /** The current targets of a frontend, as `ADDRESS PORT`; undefined if it has no owner. */
  readonly targetsOf: (place: string) => ReadonlySet<string> | undefined;
}

export function createFrontendTable(): FrontendTable {
  const placesOf = new Map<string, ReadonlySet<string>>();
  /** The first claimant owns the frontend. */
  const claims = new Map<string, Map<string, FrontendRules>>();
  /** How many frontends need each element, chain or set. */
  const uses = new Map<string, number>();

  const swap = (
    old: FrontendRules | undefined,
    next: FrontendRules | undefined,
    touched: Map<string, RulesetChange>,
  ): void => {
    for (const kept of next?.kept ?? []) {
      const name = nameOf(kept);
      uses.set(name, (uses.get(name) ?? 0) + 1);
      touched.set(name, kept);
    }
    for (const kept of old?.kept ?? []) {
      const name = nameOf(kept);
      const left = uses.get(name)! - 1;
      if (left > 0) uses.set(name, left);
      else {
        uses.delete(name);
        touched.set(name, removalOf(kept));
      }
    }
  };

  return {
    put: (owner, places) => {
      const touched = new Map<string, RulesetChange>();
      const left: string[] = [];
      for (const place of new Set([...(placesOf.get(owner) ?? []), ...places.keys()])) {
        const here = claims.get(place) ?? new Map<string, FrontendRules>();
        const [old] = here.values();
        const wanted = places.get(place);
        if (wanted === undefined) here.delete(owner);
        else here.set(owner, wanted);
        const [next] = here.values();
        if (here.size === 0) claims.delete(place);
        else claims.set(place, here);
        if (old === next) continue;
        swap(old, next, touched);
        if (mayHaveStaleFlows(old, next)) left.push(place.replace(NEAR, ''));
      }
      if (places.size === 0) placesOf.delete(owner);
      else placesOf.set(owner, new Set(places.keys()));
      return { changes: [...touched.values()], left };
    },
    targetsOf: (place) => {
      const found = [place, `${NEAR}${place}`].flatMap((key) => [
        ...(claims.get(key)?.values().next().value?.targets ?? []),
      ]);
      return found.length === 0 ? undefined : new Set(found);
    },
  };
}

const nameOf = (kept: RuleObject): string =>
  kept.type === 'element' ? `${kept.in} ${kept.key}` : `${kept.type} ${kept.name}`;

const removalOf = (kept: RuleObject): RulesetChange =>
  kept.type === 'element'
    ? { type: 'no-element', in: kept.in, key: kept.key }
    : { type: `no-${kept.type}`, name: kept.name };

/** Flows that began while the address had no endpoints still go nowhere. */
const mayHaveStaleFlows = (
  old: FrontendRules | undefined,
  next: FrontendRules | undefined,
): boolean =>
  old === undefined
    ? next?.place.protocol !== 'TCP'
    : [...old.targets].some((target) => next?.targets.has(target) !== true);
