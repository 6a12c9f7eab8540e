// The state in which the dashboard shows each zone.

import assert from 'node:assert/strict';
import { shownZones, type ZoneObject } from '../../../cli/dashboard/zones.ts';

const zone = (status: NonNullable<ZoneObject['status']>): ZoneObject => ({
  metadata: { name: 'office' },
  spec: { serverName: 'office.zone.skein.internal' },
  status,
});

describe('the zones on the dashboard', () => {
  it('are not shown for a single zone', () => {
    assert.deepEqual(shownZones([zone({ state: 'here' })]), []);
  });

  it('show their worst state, and no stale count of peers', () => {
    const shown = shownZones([
      zone({ state: 'open', peers: '3/3', writable: true }),
      zone({ state: 'open', peers: '2/3', writable: true }),
      zone({ state: 'open', peers: '1/3', writable: false }),
      zone({ state: 'drained', peers: '3/3', silentSince: '2026-01-01T00:00:00Z' }),
    ]);
    assert.deepEqual(
      shown.map(({ health, word, peers }) => [health, word, peers]),
      [
        ['well', 'ready', '3 of 3'],
        ['attention', 'degraded', '2 of 3'],
        ['fault', 'no quorum', '1 of 3'],
        ['fault', 'unreachable', undefined],
      ],
    );
  });
});
