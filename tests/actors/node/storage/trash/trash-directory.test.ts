// The trash of local volumes passes the contract, simulated and with real files, and tolerates a crash at any step.

import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { VolumeDisk } from '../../../../../actors/node/containers/volumes/volume-disk.ts';
import { unwrap } from '../../../../../runtime/index.ts';
import { createSimulatedVolumeHost } from '../../../../simulation/simulated-volume-disk.ts';
import { eventually } from '../../../../until.ts';
import { makeDiskHarness, type DiskHarness } from '../../containers/volumes/disk-harness.ts';
import { trashContract, type TrashMachine } from './trash-contract.ts';

const callsOf = (open: () => VolumeDisk): Omit<TrashMachine, 'fill' | 'hasData'> => ({
  trash: () => open().trash,
  remove: (volume) => open().removeClaim(volume),
  undelete: (id, volume) => open().undeleteClaim(id, volume),
});

describe('the simulated trash of local volumes', () => {
  trashContract(() => {
    const { disk, claims } = createSimulatedVolumeHost();
    return {
      ...callsOf(disk),
      fill: async (volume) => {
        const path = unwrap(await disk().makeClaim(volume));
        const plan = { type: 'claim', path, isReadOnly: false, isOwned: true } as const;
        unwrap(await disk().openClaim('pod', plan, { trustsRoot: false, isShared: false }));
      },
      hasData: (volume) => Promise.resolve(claims().includes(volume)),
    };
  });
});

describe('the trash of local volumes', () => {
  let harness: DiskHarness;
  beforeEach(() => void (harness = makeDiskHarness()));
  afterEach(() => rmSync(harness.outside, { recursive: true }));
  const inClaims = (...names: readonly string[]): string =>
    join(harness.directory, 'claims', ...names);
  const fill = async (volume: string): Promise<void> =>
    writeFileSync(join(unwrap(await harness.disk.makeClaim(volume)), 'rows'), '1');

  trashContract(() => ({
    ...callsOf(harness.reopen),
    fill,
    hasData: (volume) => Promise.resolve(existsSync(inClaims(volume, 'rows'))),
  }));

  it('does not keep an empty directory', async () => {
    unwrap(await harness.disk.makeClaim('pvc-1'));
    unwrap(await harness.disk.removeClaim('pvc-1'));
    assert.deepEqual(readdirSync(inClaims()), []);
  });

  it('never replaces the data of a live volume', async () => {
    for (const volume of ['pvc-1', 'pvc-2']) await fill(volume);
    unwrap(await harness.disk.removeClaim('pvc-1'));
    const [entry] = unwrap(await harness.disk.trash.list());
    const done = await harness.disk.undeleteClaim(entry!.id, 'pvc-2');
    assert.equal(done.ok || done.error.code, 'conflict');
  });

  it('finishes an interrupted erasure, drops a record without data, and keeps data without a record', async () => {
    await fill('pvc-1');
    mkdirSync(inClaims('.trash', '000000000a.erasing', 'half'), { recursive: true });
    const record = JSON.stringify({ volume: 'pvc-1', deletedMs: 1, keptMs: 0 });
    for (const id of ['000000000a', '000000000b'])
      writeFileSync(inClaims('.trash', `${id}.json`), record);
    mkdirSync(inClaims('.trash', '000000000c.data'));
    writeFileSync(inClaims('.trash', '000000000c.json'), '{"volu');
    const ids = unwrap(await harness.disk.trash.list()).map(({ id }) => id);
    assert.deepEqual(ids, ['000000000c']);
    await eventually(
      () => Promise.resolve(readdirSync(inClaims('.trash'))),
      (names) => names.join() === '000000000c.data,000000000c.json',
    );
    assert.ok(existsSync(inClaims('pvc-1', 'rows')));
  });
});
