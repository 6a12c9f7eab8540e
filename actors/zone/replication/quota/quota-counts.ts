// Keeps the used resources of each quota up to date: all objects are counted once, and then only changed ones.

import { sameValue } from '../../../kinds/rules/field-rules.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { add, amountsOf, sumsOf, type Sums } from '../../../objects/pod-admission/quota.ts';

export interface QuotaCounts {
  /** The same amounts as `usedOf` in quota.ts, possibly in another format. */
  readonly usedOf: (quota: Stored<'ResourceQuota'>) => Readonly<Record<string, string>>;
}

interface Count {
  /** The quota whose spec determines what is counted. */
  readonly quota: Stored<'ResourceQuota'>;
  readonly sums: Sums;
}

/** Watches the object view for the view's whole lifetime. A quota is counted only once it has been queried. */
export function createQuotaCounts(view: Pick<ObjectView, 'list' | 'watch'>): QuotaCounts {
  /** The usage counts, keyed by namespace and quota name. */
  const counts = new Map<string, Map<string, Count>>();

  view.watch('all', ({ kind, key: { namespace, name }, object, previous }) => {
    const near = counts.get(namespace);
    if (near === undefined) return;
    for (const { quota, sums } of near.values()) {
      const names = Object.keys(quota.spec?.hard ?? {});
      if (previous !== undefined) add(sums, names, quota, { kind, object: previous }, -1);
      if (object !== undefined) add(sums, names, quota, { kind, object });
    }
    if (kind === 'ResourceQuota' && object === undefined) near.delete(name);
    if (near.size === 0) counts.delete(namespace);
  });

  return {
    usedOf: (quota) => {
      const { namespace, name } = quota.metadata;
      const near = counts.getOrInsertComputed(namespace, () => new Map<string, Count>());
      const known = near.get(name);
      const isSame = known !== undefined && sameValue(known.quota.spec, quota.spec);
      const count = isSame ? known : { quota, sums: sumsOf(view, quota) };
      near.set(name, count);
      return amountsOf(count.sums);
    },
  };
}
