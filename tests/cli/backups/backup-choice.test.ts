// Which backup gives a claim its data.

import assert from 'node:assert/strict';
import {
  chooseCopies,
  verifiableUntilMs,
  type CopySearch,
} from '../../../cli/backups/backup-choice.ts';
import type { ListedBackup } from '../../../cli/backups/backup-folder.ts';

const HOUR_MS = 3_600_000;

const backup = (cluster: string, hour: number, files: string, schedule = 'ours'): ListedBackup => ({
  name: `${cluster}-${hour}`,
  cluster,
  series: cluster,
  timeMs: hour * HOUR_MS,
  files: new Set([`schedule+${schedule}`, 'done+', ...files.split(' ').filter(Boolean)]),
});

const BACKUPS = [
  backup('paris', 1, 'shop.db shop.files local.db'),
  backup('paris', 2, 'shop.files torn+shop.files'),
  backup('london', 2, 'shop.db local.db'),
  backup('staging', 3, 'shop.db shop.files', 'theirs'),
];

function holders(search: Partial<CopySearch>): Record<string, string> {
  const copies = chooseCopies({
    backups: BACKUPS,
    chosen: BACKUPS[1]!,
    isNamed: false,
    untilMs: undefined,
    spread: ['shop'],
    ...search,
  });
  return Object.fromEntries(
    [...copies].map(([file, { backup: name, isTorn, lackedBy, isLeftOver, timeMs }]) => [
      file,
      [
        name,
        isTorn && 'torn',
        lackedBy && `not ${lackedBy}`,
        isLeftOver && `left from hour ${timeMs / HOUR_MS}`,
      ]
        .filter(Boolean)
        .join(', '),
    ]),
  );
}

describe('the data of a claim', () => {
  it('is its last good copy, from another zone only if its namespace is spread', () =>
    assert.deepEqual(holders({}), {
      'shop.db': 'london-2',
      'shop.files': 'paris-1, not paris-2',
      'local.db': 'paris-1, not paris-2',
    }));

  it('is no later than the time that was asked for', () =>
    assert.deepEqual(holders({ chosen: BACKUPS[0]!, untilMs: HOUR_MS }), {
      'shop.db': 'paris-1',
      'shop.files': 'paris-1',
      'local.db': 'paris-1',
    }));

  it('comes from a named backup even if it is torn, or from another zone at that time', () => {
    assert.deepEqual(holders({ isNamed: true }), {
      'shop.db': 'london-2',
      'shop.files': 'paris-2, torn',
    });
    assert.deepEqual(holders({ isNamed: true, spread: [] }), { 'shop.files': 'paris-2, torn' });
  });

  it('is not an earlier copy that a later manual backup has kept', () => {
    const manual = {
      ...backup('paris', 3, ''),
      files: new Set(['shop.db', 'local.db']),
      copyTimesMs: new Map([
        ['shop.db', 0],
        ['local.db', 3 * HOUR_MS],
      ]),
    };
    const found = holders({ backups: [BACKUPS[0]!, manual], chosen: manual });
    assert.equal(found['shop.db'], 'paris-1, not paris-3');
    assert.equal(found['local.db'], 'paris-3');
    assert.equal(
      holders({ backups: [manual], chosen: manual })['shop.db'],
      'paris-3, left from hour 0',
    );
  });

  it('is not missed by a backup that is still being written', () => {
    const running = { ...backup('paris', 2, ''), files: new Set(['schedule+ours']) };
    assert.equal(
      holders({ backups: [BACKUPS[0]!, running], chosen: running })['shop.db'],
      'paris-1',
    );
  });
});

describe('the backup that is verified', () => {
  it('began before the one that is being written, and no later than --at', () => {
    const running = '1970-01-01T02:00:00Z';
    assert.deepEqual(
      [
        verifiableUntilMs(undefined, undefined),
        verifiableUntilMs(undefined, running),
        verifiableUntilMs(HOUR_MS, running),
      ],
      [undefined, 2 * HOUR_MS - 1, HOUR_MS],
    );
  });
});
