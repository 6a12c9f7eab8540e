// How a proposer completes a failover that a voter has accepted, while another voter is down.

import { deepEqual } from 'node:assert/strict';
import type { Charter } from '../../../../../actors/objects/federation/charter.ts';
import {
  beginRound,
  handleVoteAnswer,
} from '../../../../../actors/zone/federation/charter/charter-change.ts';
import type { VoteAnswer } from '../../../../../actors/zone/federation/charter/vote.ts';
import { ok } from '../../../../../runtime/index.ts';

const charterWith = (version: number, shop: string, blog: string): Charter => ({
  epoch: 1,
  version,
  voters: ['a', 'b', 'c'],
  zones: {},
  namespaces: { shop: { home: shop, term: 1 }, blog: { home: blog, term: 1 } },
});

/** In whose name `self` proposes what zone b has proposed before, and the namespaces that it gives up first. */
function completion(
  self: string,
  charter: Charter,
): readonly [string, readonly string[]] | undefined {
  const base = charterWith(1, 'a', 'b');
  const next = () => ok({ charter: { ...base, version: 2 }, isRequested: true });
  const answers: Readonly<Record<string, VoteAnswer>> = {
    a: { type: 'promised' },
    b: { type: 'promised', accepted: { ballot: { counter: 1, id: 'b' }, by: 'b', charter } },
    c: { type: 'unable', why: 'it does not respond' },
  };
  const [, step] = Object.entries(answers).reduce(
    ([round], [zone, answer]) => handleVoteAnswer(round, zone, answer),
    beginRound({ self, ballot: { counter: 2, id: self }, base, next }),
  );
  return step.type === 'ask' && step.request.type === 'accept'
    ? [step.request.by, step.gives]
    : undefined;
}

describe('an incomplete failover', () => {
  it('becomes a handover if its home zone completes it', () => {
    deepEqual(completion('a', charterWith(2, 'b', 'b')), ['a', ['shop']]);
  });

  it('stays that of its proposer if another zone completes it, or if the proposer hands over too', () => {
    deepEqual(completion('c', charterWith(2, 'b', 'b')), ['b', []]);
    deepEqual(completion('a', charterWith(2, 'b', 'c')), ['b', []]);
  });
});
