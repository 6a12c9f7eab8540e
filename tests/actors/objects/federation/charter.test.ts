import { deepEqual, equal } from 'node:assert/strict';
import {
  charterKey,
  ownZoneKey,
  sharingOf,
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

describe('shared namespaces in the charter', () => {
  it('are run by all zones but witnesses, and written by one', () => {
    const sharing = sharingOf(logOf('office'), 'shop');
    equal(sharing?.isHome, false);
    deepEqual(sharing?.among, ['aws', 'office', 'paris']);
    equal(sharingOf(logOf('paris'), 'shop')?.isHome, true);
  });

  it('do not concern zones that are not among theirs', () => {
    deepEqual(sharingOf(logOf('office'), 'blog')?.among, ['aws', 'office']);
    equal(sharingOf(logOf('paris'), 'blog'), undefined);
    equal(sharingOf(logOf('paris'), 'default'), undefined);
  });
});
