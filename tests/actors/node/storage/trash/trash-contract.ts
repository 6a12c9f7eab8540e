// The contract of the trash, which the real and the simulated adapters of directories and of Btrfs files all pass.

import assert from 'node:assert/strict';
import type {
  VolumeOrigin,
  VolumeTrash,
} from '../../../../../actors/objects/storage/volume-trash.ts';
import { unwrap, type Result } from '../../../../../runtime/index.ts';

export interface TrashMachine {
  /** The trash as the peer's next run finds it. */
  readonly trash: () => VolumeTrash;
  /** Creates a volume that has data. */
  readonly fill: (volume: string) => Promise<void>;
  readonly hasData: (volume: string) => Promise<boolean>;
  readonly remove: (volume: string) => Promise<Result<void>>;
  readonly undelete: (id: string, volume: string) => Promise<Result<void>>;
}

const DETAILS = { createdMs: 1, labels: { app: 'db' }, annotations: {}, isEphemeral: false };
const WITHOUT_CLAIM: VolumeOrigin = {
  namespace: 'shop',
  claim: 'data',
  className: 'fast',
  storage: '1Mi',
  accessModes: ['ReadWriteOnce'],
};
const ORIGIN: VolumeOrigin = { ...WITHOUT_CLAIM, details: DETAILS };

export function trashContract(createMachine: () => TrashMachine): void {
  const withRemoved = async (...origins: readonly VolumeOrigin[]) => {
    const machine = createMachine();
    await machine.fill('pvc-1');
    for (const origin of origins) unwrap(await machine.trash().describe('pvc-1', origin));
    for (const _ of [1, 2]) unwrap(await machine.remove('pvc-1'));
    assert.equal(await machine.hasData('pvc-1'), false);
    return { ...machine, entries: async () => unwrap(await machine.trash().list()) };
  };

  it("keeps a removed volume with its claim's last details, and gives its data to another volume once", async () => {
    const { entries, undelete, hasData, trash } = await withRemoved(ORIGIN, WITHOUT_CLAIM);
    const [{ id, volume, origin } = assert.fail('the trash is empty'), ...others] = await entries();
    assert.deepEqual([volume, origin, others], ['pvc-1', ORIGIN, []]);
    unwrap(await trash().setKept(id, 5_000));
    for (const _ of [1, 2]) unwrap(await undelete(id, 'pvc-2'));
    const [entry] = await entries();
    assert.deepEqual([entry?.hasData, entry?.keptMs], [false, 5_000]);
    const again = await undelete(id, 'pvc-3');
    assert.equal(again.ok || again.error.code, 'not-found');
    unwrap(await trash().erase(id));
    assert.deepEqual([await entries(), await hasData('pvc-2')], [[], true]);
  });

  it('keeps a volume of which it knows nothing, until it is erased', async () => {
    const { entries, undelete, trash } = await withRemoved();
    const [{ id } = assert.fail('the trash is empty')] = await entries();
    assert.ok(unwrap(await trash().usedBytes(id)) > 0);
    for (const _ of [1, 2]) unwrap(await trash().erase(id));
    assert.deepEqual([await entries(), (await undelete(id, 'pvc-2')).ok], [[], false]);
  });

  it('does not keep an ephemeral volume', async () => {
    const { entries } = await withRemoved({
      ...ORIGIN,
      details: { ...DETAILS, isEphemeral: true },
    });
    assert.deepEqual(await entries(), []);
  });
}
