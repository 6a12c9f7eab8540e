// The two rebalancing records in the store: whether pods may be moved to better nodes, and the recent moves.
//
//   setting   exists while an administrator has rebalancing enabled
//   report    the last moves, written together with each eviction

import type { StoreView } from '../../../../consensus/index.ts';
import type { RecordRule } from '../../../objects/store/proposed-writes.ts';

export const REBALANCE_DUTY = 'rebalance';
/** The API resource through which rebalancing is switched on and off. */
export const REBALANCES = 'rebalances';
const PREFIX = '/skein/rebalance/';
export const settingKey = `${PREFIX}setting`;
export const reportKey = `${PREFIX}report`;

const REPORTED_LIMIT = 20;

/** An eviction for a better node. */
export interface PastMove {
  readonly atMs: number;
  readonly namespace: string;
  readonly pod: string;
  readonly from: string;
  readonly to: string;
  readonly why: string;
  /** The owner, as KIND and name. */
  readonly kind: string;
  readonly name: string;
}

type Records = Pick<StoreView, 'get'>;

export const isRebalanced = (view: Records): boolean => view.get(settingKey) !== undefined;

/** The recent rebalancing moves, newest last. */
export function pastMoves(view: Records): readonly PastMove[] {
  const kv = view.get(reportKey);
  return kv === undefined ? [] : (JSON.parse(kv.value) as readonly PastMove[]);
}

export const withMove = (before: readonly PastMove[], move: PastMove): readonly PastMove[] =>
  [...before, move].slice(-REPORTED_LIMIT);

export const rebalanceRule: RecordRule = {
  prefix: PREFIX,
  refuse: ({ key }, { behalf }) => {
    const isSetting =
      behalf?.type === 'user' && behalf.action.resource === REBALANCES && key === settingKey;
    const isReport = behalf?.type === 'duty' && behalf.duty === REBALANCE_DUTY && key === reportKey;
    return isSetting || isReport
      ? undefined
      : 'rebalancing can only be switched on and off through its API resource';
  },
};
