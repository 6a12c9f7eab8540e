// Planted bugs: each disables one of the charter's five safety rules by changing what passes between the components.

import type { Transaction } from '../../../consensus/index.ts';
import { charterKey, charterOf } from '../../../actors/objects/federation/charter.ts';
import { unreachablePrefix } from '../../../actors/objects/federation/home-zone.ts';
import type { NextCharter } from '../../../actors/zone/federation/charter/next-charter.ts';
import type { VoteRequest } from '../../../actors/zone/federation/charter/vote.ts';
import type { LeaseAnswer } from '../../../actors/zone/federation/charter/zone-lease.ts';
import type { StormPlan } from './scenario.ts';
import type { ZoneLog } from './zone-log.ts';

export interface Flaw {
  /** The view with which a zone votes. */
  readonly vote?: (log: ZoneLog, request: VoteRequest) => ZoneLog['view'];
  readonly transaction?: (transaction: Transaction) => Transaction;
  readonly next?: (next: NextCharter) => NextCharter;
  readonly lease?: (answer: LeaseAnswer) => LeaseAnswer;
  /** A home zone that hands over a namespace keeps writing to it until the handover is complete. */
  readonly goesOn?: true;
  /** Evidence gathered under a previous set of voters still counts. */
  readonly keepsEvidence?: true;
}

export interface PlantedBug {
  /** The rule that is left out, and what it says. */
  readonly rule: string;
  readonly says: string;
  readonly flaw: Flaw;
  readonly plan?: Partial<StormPlan>;
  /** A seed that finds the bug. After a protocol change, `--without RULE --seeds 1000` finds another. */
  readonly seed: number;
}

const unseen = { value: '', createRevision: 0, modRevision: 0, version: 0, lease: 0 };

const forgetsNothing = (transaction: Transaction): Transaction => ({
  ...transaction,
  success: transaction.success.filter(
    ({ type, key }) => type !== 'delete' || !key.startsWith(unreachablePrefix),
  ),
});

/** The voters change constantly, and half of the notifications are lost. */
const busy: Partial<StormPlan> = { voters: 0.6, pace: 0.4, deaf: 0.3, disasters: 0 };

export const plantedBugs: readonly PlantedBug[] = [
  {
    rule: 'silent',
    says: 'a home is taken only if its lease ended at most voting zones',
    flaw: {
      vote: ({ view }) => ({
        ...view,
        get: (key) =>
          view.get(key) ?? (key.startsWith(unreachablePrefix) ? { key, ...unseen } : undefined),
      }),
    },
    seed: 1,
  },
  {
    rule: 'yield',
    says: 'a home stops before it asks others to take a namespace over',
    flaw: { goesOn: true },
    seed: 20,
  },
  {
    rule: 'joint',
    says: 'while voters change, most of the old and of the new ones agree',
    flaw: {
      next: ({ charter: { votersBefore: _left, ...charter }, isRequested }) => ({
        charter,
        isRequested,
      }),
    },
    plan: busy,
    seed: 36,
  },
  {
    rule: 'newer',
    says: 'a lease from who has accepted a newer charter counts for nothing',
    flaw: { lease: (answer) => ({ ...answer, newest: 0 }) },
    plan: busy,
    seed: 98,
  },
  {
    rule: 'evidence',
    says: 'who votes anew forgets whom it held for silent',
    flaw: {
      keepsEvidence: true,
      transaction: forgetsNothing,
      // The zone learns the charter before the vote request, so the request contains nothing new to it.
      vote: (log, request) => {
        const known = charterOf(log.view);
        if (
          request.type === 'accept' &&
          known !== undefined &&
          known.version < request.base.version
        ) {
          const value = JSON.stringify(request.base);
          log.apply({ compare: [], success: [{ type: 'put', key: charterKey, value }] });
        }
        return log.view;
      },
    },
    plan: { ...busy, voters: 1, pace: 0.2, deaf: 0.6 },
    seed: 35,
  },
];
