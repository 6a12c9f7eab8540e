// The default objects that each zone gets once: at bootstrap, also if an earlier release created the zone, and never
// again.

import assert from 'node:assert/strict';
import { schedulingDuties } from '../../../../actors/zone/scheduling/scheduler-actor.ts';
import { createZone, type Zone } from './zone.ts';

describe('the RuntimeClass process', () => {
  let zone: Zone;
  const found = () => zone.peers[0]!.objects.view.get('RuntimeClass', '', 'process');
  const sit = (): void => {
    for (const { sit: take, store, objects, mesh } of zone.peers) {
      take(schedulingDuties(store, objects, mesh));
    }
  };

  beforeEach(() => {
    zone = createZone(1, ['one', 'two']);
    // The storage class of such a zone was made long ago.
    const success = [{ type: 'put', key: '/skein/storage/founded', value: 'skein-local' }] as const;
    zone.memory.apply({ compare: [], success });
  });

  it('is created once, and stays deleted if a user deletes it', async () => {
    sit();
    await zone.until('it is there', () => found()?.handler === 'process');
    void zone.peers[1]!.objects.write([{ type: 'delete', kind: 'RuntimeClass', object: found()! }]);
    await zone.until('it is gone', () => found() === undefined);
    zone.peers[0]!.simulated.crash();
    await zone.run(30_000);
    assert.equal(zone.peers[1]!.objects.view.get('RuntimeClass', '', 'process'), undefined);
  });

  it('is left unchanged if a user created it before', async () => {
    const object = { metadata: { name: 'process', uid: 'own' }, handler: 'process-of-mine' };
    void zone.peers[0]!.objects.write([{ type: 'create', kind: 'RuntimeClass', object }]);
    await zone.until('it is there', () => found() !== undefined);
    sit();
    await zone.run(10_000);
    assert.equal(found()?.handler, 'process-of-mine');
  });
});
