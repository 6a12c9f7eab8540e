import { deepEqual, equal } from 'node:assert/strict';
import {
  charterKey,
  ownZoneKey,
  spreadOf,
  type Charter,
} from '../../../../actors/objects/federation/charter.ts';

const entry = { cluster: 'c', membershipKey: '', apiAuthority: '', addresses: [] };
const charter: Charter = {
  epoch: 1,
  version: 4,
  voters: ['paris'],
  zones: { paris: entry, office: entry, referee: { ...entry, isWitness: true }, aws: entry },
  namespaces: {
    shop: { home: 'paris', term: 3 },
    blog: { home: 'office', term: 4, zones: ['office', 'aws'] },
  },
};

/** The records of a zone with this name. */
const logOf = (self: string) => {
  const records = new Map([
    [charterKey, JSON.stringify(charter)],
    [ownZoneKey, self],
  ]);
  return {
    get: (key: string) => {
      const value = records.get(key);
      return value === undefined
        ? undefined
        : { key, value, createRevision: 1, modRevision: 1, version: 1, lease: 0 };
    },
  };
};

describe('spread namespaces in the charter', () => {
  it('are run by all zones but witnesses, and written by one', () => {
    const spread = spreadOf(logOf('office'), 'shop');
    equal(spread?.isHome, false);
    deepEqual(spread?.among, ['aws', 'office', 'paris']);
    equal(spreadOf(logOf('paris'), 'shop')?.isHome, true);
  });

  it('do not concern zones that are not among theirs', () => {
    deepEqual(spreadOf(logOf('office'), 'blog')?.among, ['aws', 'office']);
    equal(spreadOf(logOf('paris'), 'blog'), undefined);
    equal(spreadOf(logOf('paris'), 'default'), undefined);
  });
});
