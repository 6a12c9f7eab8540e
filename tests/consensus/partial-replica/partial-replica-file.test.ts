import assert from 'node:assert/strict';
import {
  createPartialReplica,
  isMarkedLight,
  markLight,
  openPartialReplicaFile,
  surveyLog,
  unmarkLight,
  type UpdatePart,
} from '../../../consensus/index.ts';
import { wasSetAside } from '../../../consensus/log/set-aside.ts';
import { createSimulatedDisk } from '../../simulation/simulated-disk.ts';
import { createRingLogger } from '../../runtime/simulator/ring-logger.ts';
import { createSimulation } from '../../runtime/simulator/simulation.ts';

const DIRECTORY = '/log';

function createMachine(seed: number) {
  const simulation = createSimulation(seed);
  const { clock, random } = simulation.peer('machine');
  const disk = createSimulatedDisk({ clock, random });
  const settled = async <T>(promise: Promise<T>): Promise<T> => {
    let isSettled = false;
    void promise.finally(() => (isSettled = true)).catch(() => undefined);
    assert.ok(await simulation.run({ until: () => isSettled, limitMs: 60_000 }));
    return promise;
  };
  const start = async () => {
    const [files, slice] = [disk.boot(), createPartialReplica()];
    await settled(isMarkedLight(files, DIRECTORY));
    const file = await settled(
      openPartialReplicaFile(files, DIRECTORY, slice, createRingLogger(clock, 10)),
    );
    /** Sets two keys to the number of the update, in two parts. */
    const update = (revision: number, padding = ''): void => {
      const row = (key: string): UpdatePart['rows'][number] => [
        key,
        true,
        `${revision}${padding}`,
        2,
        revision,
        1,
        0,
      ];
      const end = { position: { epoch: 1, revision, version: '' }, isComplete: false };
      slice.apply([row('/a'), row('/b')], end);
      file.append([{ rows: [row('/a')] }, { rows: [row('/b')], end }]);
    };
    const values = (): unknown[] => ['/a', '/b'].map((key) => slice.view.get(key)?.value.trim());
    return { files, file, slice, update, values };
  };
  return {
    disk,
    settled,
    start,
    pass: (ms: number) => simulation.run({ untilMs: simulation.nowMs() + ms }),
  };
}

describe("a light peer's stored slice", () => {
  it('has whole updates after a power cut at any moment, and at least those that were synced', async () => {
    for (let seed = 1; seed <= 40; seed++) {
      const { disk, start, pass } = createMachine(seed);
      const { update } = await start();
      update(2);
      await pass(1_000);
      for (let revision = 3; revision < 9; revision++) {
        update(revision, ' '.repeat(150_000));
        await pass(seed % 7);
      }
      disk.crash();
      const { slice, values } = await start();
      const revision = String(slice.view.revision());
      assert.deepEqual(values(), [revision, revision]);
    }
  });

  it('stays about as large as the slice', async () => {
    const { start, pass } = createMachine(1);
    const { update, file } = await start();
    for (let revision = 2; revision < 100; revision++) {
      update(revision, ' '.repeat(100_000));
      await pass(100);
      assert.ok(file.stats().bytes < 2_000_000);
    }
  });

  it('is removed rather than left outdated on a full disk, and returns with the space', async () => {
    const { disk, start, pass, settled } = createMachine(1);
    const first = await start();
    first.update(2);
    await pass(1_000);
    disk.setCapacityBytes(0);
    first.update(3, ' '.repeat(100_000));
    await pass(1_000);
    assert.ok(!(await settled(first.files.list(DIRECTORY))).includes('slice'));
    disk.setCapacityBytes(Infinity);
    first.update(4);
    await settled(first.file.close());
    assert.deepEqual((await start()).values(), ['4', '4']);
  });

  it('is refused for a recovery, and leaves a peer that cannot bootstrap the zone again', async () => {
    const { start, settled } = createMachine(1);
    const { files, file } = await start();
    await settled(markLight(files, DIRECTORY));
    await settled(file.close());
    await assert.rejects(settled(surveyLog(files, DIRECTORY)), /light peer.*use a full peer/);
    await settled(unmarkLight(files, DIRECTORY));
    assert.ok(
      !(await settled(isMarkedLight(files, DIRECTORY))) &&
        (await settled(wasSetAside(files, DIRECTORY))),
    );
  });
});
