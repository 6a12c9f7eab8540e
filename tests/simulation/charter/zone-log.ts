// A minimal store for one zone, with only what the charter needs: keys with revisions, transactions, and leases.

import type {
  Compare,
  KeyValue,
  Operation,
  StoreView,
  Transaction,
} from '../../../consensus/index.ts';

export interface ZoneLog {
  readonly view: Pick<StoreView, 'get' | 'range' | 'revision'>;
  /** Returns false when a comparison fails. */
  readonly apply: (transaction: Transaction) => boolean;
  /** The key expires with its lease at this time on the zone's clock. */
  readonly keepUntil: (key: string, untilMs: number) => void;
  /** Ends the leases that are over. */
  readonly expire: (nowMs: number) => void;
}

export function createZoneLog(): ZoneLog {
  const keys = new Map<string, KeyValue>();
  const leases = new Map<string, number>();
  let revision = 1;
  const within = (from: string, end: string): KeyValue[] =>
    [...keys.values()].filter(({ key }) => key >= from && key < end);

  const holds = (compare: Compare): boolean => {
    const { target, key, end, is, to } = compare;
    if (target !== 'mod' || (is !== '=' && is !== '<')) {
      throw new Error(`this log compares no ${target} by ${is}`);
    }
    const found = end === undefined ? [keys.get(key)] : within(key, end);
    return found.every((kv) => {
      const modRevision = kv?.modRevision ?? 0;
      return is === '=' ? modRevision === to : modRevision < to;
    });
  };
  const run = (operation: Operation): void => {
    const { type, key } = operation;
    if (type === 'delete') {
      keys.delete(key);
      leases.delete(key);
    } else if (type === 'put') {
      const before = keys.get(key);
      keys.set(key, {
        key,
        value: operation.value,
        createRevision: before?.createRevision ?? revision,
        modRevision: revision,
        version: (before?.version ?? 0) + 1,
        lease: operation.lease ?? 0,
      });
    }
  };
  return {
    view: {
      get: (key) => keys.get(key),
      range: (from, end) => ({ kvs: within(from, end), more: false, revision }),
      revision: () => revision,
    },
    apply: ({ compare, success }) => {
      if (!compare.every(holds)) return false;
      revision += 1;
      success.forEach(run);
      return true;
    },
    keepUntil: (key, untilMs) => void leases.set(key, untilMs),
    expire: (nowMs) => {
      for (const [key, untilMs] of leases) {
        if (untilMs > nowMs) continue;
        revision += 1;
        run({ type: 'delete', key });
      }
    },
  };
}
