// Tracks the owner of each frontend, and reference-counts the nftables objects that frontends share. A frontend has one
// owner, and other claimants wait. Pure.

import type { RulesetChange } from '../nftables/ruleset.ts';
import { NEAR, type RuleObject, type FrontendRules } from './dnat-rules.ts';

export interface FrontendTable {
  /** Replaces all frontends of an owner. */
  readonly put: (
    owner: string,
    frontends: ReadonlyMap<string, FrontendRules>,
  ) => {
    readonly changes: readonly RulesetChange[];
    /** Frontends that may have stale conntrack entries, as `ADDRESS . PROTOCOL . PORT`. */
    readonly left: readonly string[];
  };
  /** The current targets of a frontend, as `ADDRESS PORT`; undefined if it has no owner. */
  readonly targetsOf: (frontend: string) => ReadonlySet<string> | undefined;
}

export function createFrontendTable(): FrontendTable {
  const frontendsOf = new Map<string, ReadonlySet<string>>();
  /** The first claimant owns the frontend. */
  const claims = new Map<string, Map<string, FrontendRules>>();
  /** How many frontends need each element, chain or set. */
  const uses = new Map<string, number>();

  const swap = (
    old: FrontendRules | undefined,
    next: FrontendRules | undefined,
    touched: Map<string, RulesetChange>,
  ): void => {
    for (const object of next?.kept ?? []) {
      const name = nameOf(object);
      uses.set(name, (uses.get(name) ?? 0) + 1);
      touched.set(name, object);
    }
    for (const object of old?.kept ?? []) {
      const name = nameOf(object);
      const left = uses.get(name)! - 1;
      if (left > 0) uses.set(name, left);
      else {
        uses.delete(name);
        touched.set(name, removalOf(object));
      }
    }
  };

  return {
    put: (owner, frontends) => {
      const touched = new Map<string, RulesetChange>();
      const left: string[] = [];
      for (const frontend of new Set([...(frontendsOf.get(owner) ?? []), ...frontends.keys()])) {
        const here = claims.get(frontend) ?? new Map<string, FrontendRules>();
        const [old] = here.values();
        const wanted = frontends.get(frontend);
        if (wanted === undefined) here.delete(owner);
        else here.set(owner, wanted);
        const [next] = here.values();
        if (here.size === 0) claims.delete(frontend);
        else claims.set(frontend, here);
        if (old === next) continue;
        swap(old, next, touched);
        if (mayHaveStaleFlows(old, next)) left.push(frontend.replace(NEAR, ''));
      }
      if (frontends.size === 0) frontendsOf.delete(owner);
      else frontendsOf.set(owner, new Set(frontends.keys()));
      return { changes: [...touched.values()], left };
    },
    targetsOf: (frontend) => {
      const found = [frontend, `${NEAR}${frontend}`].flatMap((key) => [
        ...(claims.get(key)?.values().next().value?.targets ?? []),
      ]);
      return found.length === 0 ? undefined : new Set(found);
    },
  };
}

const nameOf = (object: RuleObject): string =>
  object.type === 'element' ? `${object.in} ${object.key}` : `${object.type} ${object.name}`;

const removalOf = (object: RuleObject): RulesetChange =>
  object.type === 'element'
    ? { type: 'no-element', in: object.in, key: object.key }
    : { type: `no-${object.type}`, name: object.name };

/** Conntrack entries created while the frontend had no endpoints are stale too: they still lead to no endpoint. */
const mayHaveStaleFlows = (
  old: FrontendRules | undefined,
  next: FrontendRules | undefined,
): boolean =>
  old === undefined
    ? next?.frontend.protocol !== 'TCP'
    : [...old.targets].some((target) => next?.targets.has(target) !== true);
