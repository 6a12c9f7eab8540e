// Metric metadata (HELP and TYPE), stored per namespace because it is that tenant's content. Pure.

import { labelValue, NAMESPACE_UID } from '../../promql/labels.ts';
import type { MetricDescription } from '../../promql/leaf.ts';
import { readDescriptions } from './scrape/scrape-text.ts';
import type { SeriesTable } from './store/series-head.ts';

/** The size limit for all descriptions, in characters. Each namespace has an equal share, and so has this peer. */
const SIZE_LIMIT = 8 * 1024 * 1024;
/** Shares are computed as if there were at least this many owners. */
const MIN_OWNERS = 4;

const sizeOf = ({ name, help, unit }: MetricDescription): number =>
  100 + name.length + help.length + unit.length;

/** Forgets the descriptions beyond `share`, the newest first. */
function trim(descriptions: Map<string, MetricDescription>, share: number): void {
  let size = 0;
  for (const [name, description] of descriptions) {
    size += sizeOf(description);
    if (size > share) descriptions.delete(name);
  }
}

export type Teller = Pick<SeriesTable, 'labels' | 'isOwn'>;

export interface Descriptions {
  /**
   * Parses the HELP and TYPE comments of a scrape if it has new series, or if its target is not known yet, as after a
   * restart.
   */
  readonly learn: (table: SeriesTable, text: string, hasNewSeries: boolean) => void;
  /** Forgets the namespaces and targets that reported nothing in this cycle. */
  readonly endTurn: () => void;
  readonly of: (name: string, source: Teller) => MetricDescription | undefined;
}

const ownerOf = ({ labels, isOwn }: Teller): string =>
  isOwn ? '' : `namespace ${labelValue(labels, NAMESPACE_UID)}`;

export function createDescriptions(): Descriptions {
  const known = new Map<string, Map<string, MetricDescription>>();
  /** The owners of the tables that were read in the previous cycle and in this one. */
  let before = new Map<string, string>();
  let now = new Map<string, string>();
  return {
    learn: (table, text, hasNewSeries) => {
      const owner = ownerOf(table);
      now.set(table.key, owner);
      if (!hasNewSeries && before.has(table.key)) return;
      const its = known.get(owner) ?? new Map<string, MetricDescription>();
      const isNewOwner = !known.has(owner);
      known.set(owner, its);
      for (const description of readDescriptions(text)) its.set(description.name, description);
      const share = SIZE_LIMIT / Math.max(MIN_OWNERS, known.size);
      for (const one of isNewOwner ? known.values() : [its]) trim(one, share);
    },
    endTurn: () => {
      const owners = new Set(now.values());
      for (const owner of known.keys()) if (!owners.has(owner)) known.delete(owner);
      before = now;
      now = new Map();
    },
    of: (name, source) => {
      const its = known.get(ownerOf(source));
      return its?.get(name) ?? its?.get(name.replace(/_(total|bucket|sum|count)$/, ''));
    },
  };
}
