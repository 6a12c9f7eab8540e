// What the plan of a recovery says about each claim's data.

import assert from 'node:assert/strict';
import { contentsText } from '../../../cli/backups/lost-cluster.ts';
import type { LostCluster } from '../../../cli/backups/lost-zones.ts';

const DAY_MS = 86_400_000;

describe('the plan of a recovery', () => {
  it('names data that is older than the backup, torn or missing', () => {
    const copy = { backup: 'today', timeMs: 2 * DAY_MS, isLeftOver: false, isTorn: false };
    const backup = {
      file: { path: 'today' },
      folder: { location: 'backups' },
      chosen: { name: 'today' },
      federation: { spread: [], images: [] },
      manifest: {
        claims: ['current', 'older', 'left', 'torn', 'none'].map((name) => `shop/${name}`),
      },
      copies: new Map([
        ['shop.current', copy],
        ['shop.older', { ...copy, backup: 'yesterday', timeMs: DAY_MS }],
        ['shop.left', { ...copy, timeMs: DAY_MS, isLeftOver: true }],
        ['shop.torn', { ...copy, isTorn: true }],
      ]),
    } as unknown as LostCluster;
    assert.deepEqual(contentsText(backup).match(/start empty:$|(?<=^ {2}).*/gm), [
      'shop/current',
      'shop/older, as of 1970-01-02T00:00:00Z',
      'shop/left, as of 1970-01-02T00:00:00Z',
      'shop/torn (torn)',
      'start empty:',
      'shop/none',
    ]);
  });
});
