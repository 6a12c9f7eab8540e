// The two rebalancing records in the store: whether pods may be moved to better nodes, and the recent moves.
//
//   setting   exists while an administrator has rebalancing enabled
//   report    the last moves, written together with each eviction

import { z } from 'zod';
import { defineRecord, type RecordValue, type StoreView } from '../../../../consensus/index.ts';
import type { RecordRule } from '../../../objects/store/proposed-writes.ts';

export const REBALANCE_DUTY = 'rebalance';
/** The API resource through which rebalancing is switched on and off. */
export const REBALANCES = 'rebalances';
const PREFIX = '/skein/rebalance/';
export const settingKey = `${PREFIX}setting`;
export const reportKey = `${PREFIX}report`;

const REPORTED_LIMIT = 20;

/** An eviction for a better node. */
const pastMoveSchema = z.object({
  atMs: z.number(),
  namespace: z.string(),
  pod: z.string(),
  from: z.string(),
  to: z.string(),
  why: z.string(),
  /** The owner, as KIND and name. */
  kind: z.string(),
  name: z.string(),
});
export type PastMove = RecordValue<typeof pastMoveSchema>;

type Records = Pick<StoreView, 'get'>;

export const isRebalanced = (view: Records): boolean => view.get(settingKey) !== undefined;

export const pastMovesRecord = defineRecord<readonly PastMove[]>(
  reportKey,
  z.array(pastMoveSchema),
);

/** The recent rebalancing moves, newest last. */
export const pastMoves = (view: Records): readonly PastMove[] => pastMovesRecord.read(view) ?? [];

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
