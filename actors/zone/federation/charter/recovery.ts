// Charter recovery: continues with one zone as the only voter, when an operator declares most voting zones permanently
// lost. Pure.

import { prefixEnd, type StoreView, type Transaction } from '../../../../consensus/index.ts';
import { charterKey, type Charter } from '../../../objects/federation/charter.ts';
import { unreachablePrefix } from '../../../objects/federation/home-zone.ts';
import { charterSchema } from './charter-validation.ts';
import { compareCharters } from './lineage.ts';
import { blankVote, unchanged, voteKey, voteOf } from './vote.ts';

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
        unchanged(view, charterKey),
        unchanged(view, voteKey),
        { target: 'mod', key: unreachablePrefix, end, is: '<', to: view.revision() + 1 },
      ],
      success: [
        { type: 'put', key: charterKey, value: JSON.stringify(charter) },
        blankVote(view),
        ...view
          .range(unreachablePrefix, end)
          .kvs.map(({ key }) => ({ type: 'delete', key }) as const),
      ],
    },
  };
}
