// Retention keeps each claim's last good copy, and stays bounded.

import assert from 'node:assert/strict';
import {
  removableBackups,
  type StoredBackup,
} from '../../../../actors/zone/backup/backup-retention.ts';

const nameOf = (index: number): string => String(index).padStart(2, '0');

/** Makes a backup with each list of files, applies retention after each, and returns the numbers of those left. */
function leftAfter(lists: readonly string[], claims: readonly string[], keep = 1): number[] {
  let stored: readonly StoredBackup[] = [];
  for (const [index, list] of lists.entries()) {
    const latest = nameOf(index);
    stored = [...stored, { name: latest, files: new Set(list.split(' ').filter(Boolean)) }];
    const removable = removableBackups(stored, { keep, claims: new Set(claims), latest });
    stored = stored.filter(({ name }) => !removable.includes(name));
  }
  return stored.map(({ name }) => Number(name));
}

const times = (count: number, list: string): string[] => Array<string>(count).fill(list);

describe('the retention of scheduled backups', () => {
  it('keeps the newest', () => {
    assert.deepEqual(leftAfter(times(5, 'n.a'), ['n.a'], 2), [3, 4]);
  });

  it('keeps the last good copy of each claim, and no torn one but the newest', () => {
    const lists = ['n.a n.b', 'n.a torn+n.a n.b', ...times(20, 'n.a torn+n.a'), 'n.a.part', ''];
    assert.deepEqual(leftAfter(lists, ['n.a', 'n.b']), [0, 1, 21, 23]);
    assert.deepEqual(leftAfter([...lists, 'n.a n.b'], ['n.a', 'n.b']), [24]);
  });

  it('keeps the chain that the last good copy builds on', () => {
    const lists = ['n.a', 'n.a', 'n.a after+01', 'n.a after+02', ...times(5, '')];
    assert.deepEqual(leftAfter(lists, ['n.a']), [1, 2, 3, 8]);
  });

  it('keeps the last copies of claims that are gone, in at most as many backups as it keeps anyway', () => {
    assert.deepEqual(leftAfter(['n.a', ...times(9, '')], []), [0, 9]);
    assert.deepEqual(leftAfter(['n.a', 'n.b', 'n.c', 'n.d', 'n.e', 'n.f'], [], 2), [2, 3, 4, 5]);
  });

  it('keeps the backup that was just made, although another has a later name', () => {
    const stored = ['now', 'the future'].map((name) => ({ name, files: new Set<string>() }));
    assert.deepEqual(removableBackups(stored, { keep: 1, claims: new Set(), latest: 'now' }), []);
  });
});
