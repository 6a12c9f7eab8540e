// The volume that an undeletion creates, and when it is refused.

import assert from 'node:assert/strict';
import type { TrashEntry } from '../../../../actors/objects/storage/volume-trash.ts';
import { planUndeletion } from '../../../../actors/resources/storage/undelete-request.ts';
import { unwrap } from '../../../../runtime/index.ts';
import { createStoredObjects } from '../../node/containers/stored-objects.ts';

const ENTRY: TrashEntry = {
  id: '000000000a',
  volume: 'pvc-1',
  provisioner: 'skein.dev/local',
  directory: '/claims',
  hasData: true,
  deletedMs: 0,
  keptMs: 0,
};

function createZone() {
  const objects = createStoredObjects();
  const plan = (claim: string, entry: Partial<TrashEntry> = {}) =>
    planUndeletion(objects.view, objects.store.view, {
      node: 'm1',
      entry: { ...ENTRY, ...entry },
      namespace: 'shop',
      claim,
    });
  const refusal = (...args: Parameters<typeof plan>): string => {
    const planned = plan(...args);
    return planned.ok ? 'accepted' : planned.error.message;
  };
  return { objects, plan, refusal };
}

describe('a request to undelete a volume', () => {
  it('reserves a new volume for the claim, once, and for no second claim or copy', async () => {
    const { objects, plan, refusal } = createZone();
    const volume = unwrap(plan('data'))!;
    assert.equal(volume.spec?.local?.path, '/claims/pvc-undeleted-000000000a');
    assert.deepEqual([volume.spec.claimRef?.name, volume.spec.claimRef?.uid], ['data', undefined]);
    await objects.put('PersistentVolume', volume);
    assert.equal(unwrap(plan('data', { hasData: false })), undefined);
    assert.match(refusal('other'), /is being undeleted as claim shop\/data/);
    assert.match(refusal('data', { id: '000000000b' }), /is reserved for claim shop\/data/);
  });

  it('is refused for a claim that exists, and for a replica without a second machine', async () => {
    const { objects, refusal } = createZone();
    await objects.put('PersistentVolumeClaim', { metadata: { namespace: 'shop', name: 'data' } });
    assert.match(refusal('data'), /claim shop\/data exists/);
    assert.match(refusal('other', { provisioner: 'skein.dev/replicated' }), /a second machine/);
  });
});
