// Charter recovery: continues with one zone as the only voter, when an operator declares most voting zones permanently
// lost. Pure.

import {
  noWritesAfter,
  prefixEnd,
  unchangedKey,
  type StoreView,
  type Transaction,
} from '../../../../consensus/index.ts';
import {
  charterKey,
  charterRecord,
  charterSchema,
  type Charter,
} from '../../../objects/federation/charter.ts';
import { unreachablePrefix } from '../../../objects/federation/home-zone.ts';
import { compareCharters } from './lineage.ts';
import { blankVote, voteKey, voteOf } from './vote.ts';

/**
 * Starts a new epoch with `self` as the only voter. The lost zones may have decided the charter that this zone accepted
 * last, so that charter counts as decided.
 */
export function recoverCharter(
  view: Pick<StoreView, 'get' | 'range' | 'revision'>,
  known: Charter,
  self: string,
  nowMs: number,
): { readonly charter: Charter; readonly transaction: Transaction } {
  const accepted = voteOf(view)?.accepted?.charter;
  const isOpen = accepted !== undefined && compareCharters(known, accepted) === 'newer';
  const { votersBefore: _let, ...base } = isOpen ? accepted : known;
  const charter = charterSchema.parse({
    ...base,
    epoch: base.epoch + 1,
    version: base.version + 1,
    voters: [self],
    recoveries: [...(base.recoveries ?? []), { zone: self, after: base.version, atMs: nowMs }],
  });
  const end = prefixEnd(unreachablePrefix);
  return {
    charter,
    transaction: {
      compare: [
        unchangedKey(view, charterKey),
        unchangedKey(view, voteKey),
        noWritesAfter(unreachablePrefix, view.revision()),
      ],
      success: [
        charterRecord.put(charter),
        blankVote(view),
        ...view
          .range(unreachablePrefix, end)
          .kvs.map(({ key }) => ({ type: 'delete', key }) as const),
      ],
    },
  };
}
