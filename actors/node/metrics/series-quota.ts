// Divides the series of a peer between namespaces by max-min fairness. Pure.
//
// A namespace may use all idle capacity. When others need their share, it first gets no new series, and then its newest
// ones are no longer recorded. Series that have ended stay in the head for a while: they count against new series, and
// never displace live ones.

import { fairShare } from '../../kinds/values/fair-share.ts';
import { labelValue } from '../../promql/labels.ts';
import { NO_VALUE } from '../../promql/leaf.ts';
import { weightOf, type Reading, type SeriesHead, type SeriesTable } from './store/series-head.ts';

export const POD_SERIES_LIMIT = 50_000;

/** The health series, which are recorded for every target even if its namespace is over its quota. */
const isHealth = (text: string): boolean => text === 'up' || text === 'scrape_duration_seconds';

export interface NamespaceUsage {
  readonly namespace: string;
  /** The number of series recorded in this scrape interval. */
  readonly series: number;
  /** The number of series that were exported but not recorded. */
  readonly dropped: number;
}

export interface Allotment {
  readonly readings: readonly Reading[];
  /** The usage of each namespace, the largest first. */
  readonly usage: readonly NamespaceUsage[];
  /** The in-memory head block is far above the series limit, and a new head block would be much smaller. */
  readonly isCrowded: boolean;
}

/** The series quota for one scrape interval. */
export interface SeriesQuota {
  /**
   * Submits a scrape result. New series over the quota are dropped at once, so that all results together stay within
   * the limit.
   */
  readonly offer: (reading: Reading) => void;
  readonly allot: () => Allotment;
}

interface Offered {
  readonly table: SeriesTable;
  readonly known: Float64Array;
  added: readonly (readonly [text: string, value: number])[];
}

interface Account {
  /** The weight of the namespace's series in the head block, and of its new series in `offered`. */
  weight: number;
  dropped: number;
  readonly offered: Offered[];
}

/** Drops new series, the last offered first. */
function refuseNew(account: Account, share: number): void {
  for (const offered of account.offered.toReversed()) {
    if (account.weight <= share) return;
    const accepted = offered.added.toReversed().filter(([text]) => {
      if (account.weight <= share || isHealth(text)) return true;
      account.weight -= weightOf(text);
      account.dropped++;
      return false;
    });
    offered.added = accepted.toReversed();
  }
}

/** Visits the series that the namespace exports and that the head has, oldest target first. */
function forEachLive(
  head: SeriesHead,
  { offered }: Account,
  visit: (text: string, values: Float64Array, position: number) => void,
): void {
  const age = ({ table }: Offered): number => head.tableAt.get(table.key)!;
  for (const { table, known } of offered.toSorted((a, b) => age(a) - age(b))) {
    for (let position = 0; position < known.length; position++) {
      if (known[position] !== NO_VALUE)
        visit(head.texts[table.series[position]!]!, known, position);
    }
  }
}

/**
 * The total weight of the series that the namespace would record, and the part of that weight that cannot be dropped.
 */
function demandOf(head: SeriesHead, account: Account): { total: number; fixed: number } {
  let fixed = 0;
  let others = 0;
  for (const { added } of account.offered) for (const [text] of added) fixed += weightOf(text);
  forEachLive(head, account, (text) => {
    if (isHealth(text)) fixed++;
    else others += weightOf(text);
  });
  return { total: fixed + others, fixed };
}

/** Stops recording the namespace's newest series beyond `capacity`. */
function dropLive(head: SeriesHead, account: Account, capacity: number): void {
  let left = capacity;
  forEachLive(head, account, (text, values, position) => {
    if (isHealth(text) || (left -= weightOf(text)) >= 0) return;
    values[position] = NO_VALUE;
    account.dropped++;
  });
}

function readingOf({ table, known, added }: Offered): Reading {
  const values = new Float64Array(known.length + added.length);
  values.set(known);
  for (const [at, [, value]] of added.entries()) values[known.length + at] = value;
  return { table, values, added: added.map(([text]) => text) };
}

export function createSeriesQuota(head: SeriesHead, limit = POD_SERIES_LIMIT): SeriesQuota {
  const accounts = new Map<string, Account>();
  const accountOf = ({ labels }: SeriesTable): Account => {
    const namespace = labelValue(labels, 'namespace');
    return accounts.getOrInsertComputed(namespace, () => ({ weight: 0, dropped: 0, offered: [] }));
  };
  for (const table of head.tables) if (!table.isOwn) accountOf(table).weight += table.weight;
  const weights = (): number[] => [...accounts.values()].map(({ weight }) => weight);
  const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0);

  return {
    offer: ({ table, values, added }) => {
      const account = accountOf(table);
      const firstNew = values.length - added.length;
      account.offered.push({
        table,
        known: values.slice(0, firstNew),
        added: added.map((text, at) => [text, values[firstNew + at]!]),
      });
      if (added.length === 0) return;
      account.weight += sum(added.map(weightOf));
      const share = fairShare(weights(), limit);
      for (const one of accounts.values()) refuseNew(one, share);
    },
    allot: () => {
      const all = [...accounts].map(([namespace, account]) => ({
        namespace,
        account,
        ...demandOf(head, account),
      }));
      const demands = all.map(({ total }) => total);
      const share = fairShare(demands, limit);
      const usage = all.map(({ namespace, account, total, fixed }): NamespaceUsage => {
        if (total > share) dropLive(head, account, share - fixed);
        const series = Math.round(Math.max(fixed, Math.min(total, share)));
        return { namespace, series, dropped: account.dropped };
      });
      const stored = sum(weights());
      const live = sum(usage.map(({ series }) => series));
      return {
        readings: all.flatMap(({ account }) => account.offered.map(readingOf)),
        usage: usage.sort((a, b) => b.series - a.series),
        isCrowded: stored > 1.5 * limit && stored - live > limit / 4,
      };
    },
  };
}
