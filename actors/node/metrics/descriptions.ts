// What the comments of exporters say of their metrics. Each namespace has its own, since these are its words. Pure.

import { labelValue, NAMESPACE_UID } from '../../series/labels.ts';
import type { MetricDescription } from '../../series/leaf.ts';
import { readDescriptions } from './scrape/scrape-text.ts';
import type { SeriesTable } from './store/series-head.ts';

/** For each namespace, and for what this peer measures itself. */
const DESCRIPTIONS_LIMIT = 5_000;

export type Teller = Pick<SeriesTable, 'labels' | 'isOwn'>;

export interface Descriptions {
  /** Reads the text if it has new series, or if its target is new here, as after a restart. */
  readonly learn: (table: SeriesTable, text: string, hasNewSeries: boolean) => void;
  /** Forgets the namespaces and targets that said nothing in this turn. */
  readonly endTurn: () => void;
  readonly of: (name: string, teller: Teller) => MetricDescription | undefined;
}

const ownerOf = ({ labels, isOwn }: Teller): string =>
  isOwn ? '' : `namespace ${labelValue(labels, NAMESPACE_UID)}`;

export function createDescriptions(): Descriptions {
  const known = new Map<string, Map<string, MetricDescription>>();
  /** The owners of the tables that were read, in the last turn and in this one. */
  let [before, now] = [new Map<string, string>(), new Map<string, string>()];
  return {
    learn: (table, text, hasNewSeries) => {
      const owner = ownerOf(table);
      now.set(table.key, owner);
      if (!hasNewSeries && before.has(table.key)) return;
      const its = known.get(owner) ?? new Map<string, MetricDescription>();
      known.set(owner, its);
      for (const description of readDescriptions(text)) {
        if (its.size < DESCRIPTIONS_LIMIT) its.set(description.name, description);
      }
    },
    endTurn: () => {
      const owners = new Set(now.values());
      for (const owner of known.keys()) if (!owners.has(owner)) known.delete(owner);
      [before, now] = [now, new Map()];
    },
    of: (name, teller) => {
      const its = known.get(ownerOf(teller));
      return its?.get(name) ?? its?.get(name.replace(/_(total|bucket|sum|count)$/, ''));
    },
  };
}
