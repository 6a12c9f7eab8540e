// When a voting zone accepts a failover of a home zone, or of geo-replicated volumes.

import { deepEqual } from 'node:assert/strict';
import { charterKey, ownZoneKey } from '../../../../../actors/objects/federation/charter.ts';
import type { Charter, PrimaryRecord } from '../../../../../actors/objects/federation/charter.ts';
import { unreachableKey } from '../../../../../actors/objects/federation/home-zone.ts';
import {
  isNotFenced,
  NOT_FENCED,
  takeoverConditions,
  writerGrantKey,
} from '../../../../../actors/zone/federation/charter/takeover-rule.ts';
import { decideVote, voteKey } from '../../../../../actors/zone/federation/charter/vote.ts';
import { epochOf } from '../../../../../consensus/index.ts';
import { recordsOf } from '../../../objects/view-of.ts';

const charterWith = (primary: Pick<PrimaryRecord, 'zone' | 'takeover'>): Charter => ({
  epoch: 1,
  version: 1,
  voters: ['a', 'b', 'c'],
  zones: {},
  namespaces: {
    shop: { home: 'a', term: 1, writers: { claims: {}, statefulSets: [], ...primary } },
  },
});

describe('a voting zone', () => {
  it("lets a zone take over as the home zone only once the former one's lease has expired", () => {
    const base = charterWith({ zone: 'a' });
    const charter = {
      ...base,
      version: 2,
      namespaces: { shop: { ...base.namespaces['shop']!, home: 'b' } },
    };
    const request = {
      type: 'accept',
      ballot: { counter: 1, id: 'b' },
      by: 'b',
      base,
      charter,
    } as const;
    const answerWith = (more: object): string =>
      decideVote(recordsOf({ [ownZoneKey]: 'c', [charterKey]: base, ...more }), request).answer
        .type;
    deepEqual([answerWith({}), answerWith({ [unreachableKey('a')]: '' })], ['heard', 'accepted']);

    // Once accepted, the failover may be decided, so it is accepted again after the home zone has returned.
    const earlier = { counter: 0, id: 'c' };
    const voted = (accepted: Charter): object => ({
      [voteKey]: {
        log: epochOf(recordsOf({})),
        promised: earlier,
        accepted: { ballot: earlier, by: 'c', charter: accepted },
      },
    });
    deepEqual(
      [answerWith(voted(charter)), answerWith(voted({ ...base, version: 2 }))],
      ['accepted', 'heard'],
    );
  });

  it('accepts a failover only if it has granted no writer lease since the evidence', () => {
    const records = recordsOf({ [ownZoneKey]: 'c', [writerGrantKey('shop')]: '' });
    const grantedAt = records.revision();
    const accepts = (freeAt: Readonly<Record<string, number>>): boolean => {
      const takeover = { version: 2, from: 'a', type: 'automatic', fencedMs: 0, freeAt } as const;
      const next = charterWith({ zone: 'b', takeover });
      return typeof takeoverConditions(records, charterWith({ zone: 'a' }), next) !== 'string';
    };
    deepEqual([{ c: grantedAt }, { c: grantedAt - 1 }, { b: grantedAt }].map(accepts), [
      true,
      false,
      false,
    ]);
  });

  it('asks for new evidence by a reason, whatever the words are', () => {
    const refusals = [
      { why: 'any words', reason: NOT_FENCED },
      { why: 'the writers of namespace shop in zone a may still be running' },
      { why: 'it does not respond' },
    ];
    deepEqual(refusals.map(isNotFenced), [true, false, false]);
  });
});
