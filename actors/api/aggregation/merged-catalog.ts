// Merges the resources of extension API servers into the catalog, with groups ordered by priority. Pure.

import type { GroupVersion } from '../discovery/catalog.ts';
import type { PresentCatalog } from '../discovery/current-catalog.ts';
import type { ExtensionEntry } from './extension-catalog.ts';
import { priorityOf } from './group-priorities.ts';

type Catalog = readonly GroupVersion[];

/** Returns the same merged catalog until the local catalog or the extension API servers' resources change. */
export function createMergedCatalog(
  own: PresentCatalog,
  theirs: () => readonly ExtensionEntry[],
): PresentCatalog {
  let known: { readonly own: unknown; readonly theirs: unknown; readonly all: Catalog } | undefined;
  return () => {
    const ours = own();
    const others = theirs();
    if (known?.own !== ours || known.theirs !== others) {
      known = { own: ours, theirs: others, all: mergedCatalog(ours, others) };
    }
    return known.all;
  };
}

/** An extension API server takes over a group and version even if they are served locally. */
export function mergedCatalog(own: Catalog, theirs: readonly ExtensionEntry[]): Catalog {
  if (theirs.length === 0) return own;
  const all = own.filter(
    ({ group, version }) =>
      !theirs.some((entry) => entry.group === group && entry.version === version),
  );
  const priorities = new Map(theirs.toReversed().map(({ group, priority }) => [group, priority]));
  const rankOf = ({ group }: GroupVersion): number => priorities.get(group) ?? priorityOf(group);
  for (const entry of theirs) {
    const related = all.findLastIndex(({ group }) => group === entry.group);
    const lower = all.findIndex((other) => rankOf(other) < entry.priority);
    const at = related >= 0 ? related + 1 : lower >= 0 ? lower : all.length;
    all.splice(at, 0, entry);
  }
  return all;
}
