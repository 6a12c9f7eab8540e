// Who has which place, and what the kernel keeps for all of them: a place is one owner's, others wait for it. Pure.

import type { PacketChange } from '../nftables/ruleset.ts';
import { NEAR } from './dnat-rules.ts';
import type { Kept, PlaceRules } from './dnat-rules.ts';

export interface PlaceBook {
  /** Replaces all places of an owner. */
  readonly put: (
    owner: string,
    places: ReadonlyMap<string, PlaceRules>,
  ) => {
    readonly changes: readonly PacketChange[];
    /** Places where flows may be that lead to nobody, as `ADDRESS . PROTOCOL . PORT`. */
    readonly left: readonly string[];
  };
  /** Where a place leads now, as `ADDRESS PORT`; undefined when it is nobody's. */
  readonly targetsOf: (place: string) => ReadonlySet<string> | undefined;
}

export function createPlaceBook(): PlaceBook {
  const placesOf = new Map<string, ReadonlySet<string>>();
  /** The first owner has the place. */
  const claims = new Map<string, Map<string, PlaceRules>>();
  /** How many places need an element, a chain or a set. */
  const uses = new Map<string, number>();

  const swap = (
    old: PlaceRules | undefined,
    next: PlaceRules | undefined,
    touched: Map<string, PacketChange>,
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
      const touched = new Map<string, PacketChange>();
      const left: string[] = [];
      for (const place of new Set([...(placesOf.get(owner) ?? []), ...places.keys()])) {
        const here = claims.get(place) ?? new Map<string, PlaceRules>();
        const [old] = here.values();
        const wanted = places.get(place);
        if (wanted === undefined) here.delete(owner);
        else here.set(owner, wanted);
        const [next] = here.values();
        if (here.size === 0) claims.delete(place);
        else claims.set(place, here);
        if (old === next) continue;
        swap(old, next, touched);
        if (isLeft(old, next)) left.push(place.replace(NEAR, ''));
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

const nameOf = (kept: Kept): string =>
  kept.type === 'element' ? `${kept.in} ${kept.key}` : `${kept.type} ${kept.name}`;

const removalOf = (kept: Kept): PacketChange =>
  kept.type === 'element'
    ? { type: 'no-element', in: kept.in, key: kept.key }
    : { type: `no-${kept.type}`, name: kept.name };

/** Clients that began before there was anybody behind the address are still led to nobody. */
const isLeft = (old: PlaceRules | undefined, next: PlaceRules | undefined): boolean =>
  old === undefined
    ? next?.place.protocol !== 'TCP'
    : [...old.targets].some((target) => next?.targets.has(target) !== true);
