// A StatefulSet in containers on three machines: whatever fails on one machine, its pod never runs twice and is
// restarted elsewhere.

import assert from 'node:assert/strict';
import { machinesOrSkip } from '../containerd/machine.ts';
import { isReady, nodeOf, untilPods } from './cluster.ts';
import { startMachineZone, type MachineZone } from './machine-zone.ts';
import { createWriterBook } from './writer-journal.ts';
import { ALLOW_MACHINES } from '../privileged.ts';

/** This peer leads, and the test reaches the others through its machine, so it is never the one that fails. */
const OBSERVER = 'peer-1';
const elsewhere = { key: 'kubernetes.io/hostname', operator: 'NotIn', values: [OBSERVER] };

interface Loss {
  readonly what: string;
  readonly lose: (zone: MachineZone, name: string) => Promise<unknown>;
  readonly mend: (zone: MachineZone, name: string) => Promise<void>;
}

const LOSSES: readonly Loss[] = [
  {
    what: 'its peer is killed',
    lose: (zone, name) => zone.kill(name),
    mend: (zone, name) => zone.start(name),
  },
  {
    what: 'its peer and its engine are killed',
    lose: (zone, name) => Promise.all([zone.kill(name), zone.machineOf(name).engine.kill()]),
    mend: async (zone, name) => {
      await zone.machineOf(name).engine.start();
      await zone.start(name);
    },
  },
  {
    what: 'its machine is cut off',
    lose: (zone, name) => zone.machineOf(name).setPlugged(false),
    mend: (zone, name) => zone.machineOf(name).setPlugged(true),
  },
];

describe('a single writer in a container', function () {
  let zone: MachineZone;
  const book = createWriterBook();

  before(async function () {
    await machinesOrSkip(this);
    zone = await startMachineZone(3);
    assert.equal((await zone.skein(OBSERVER, ALLOW_MACHINES)).code, 0);
    await book.open(zone, OBSERVER, zone.machineOf(OBSERVER).image('busybox:1'), {
      volumes: [{ name: 'book', hostPath: { path: book.directory } }],
      affinity: {
        nodeAffinity: {
          requiredDuringSchedulingIgnoredDuringExecution: {
            nodeSelectorTerms: [{ matchExpressions: [elsewhere] }],
          },
        },
      },
    });
  });
  after(async () => {
    await zone?.end();
    book.remove();
  });

  const untilReady = async (): Promise<string> => {
    const [pod] = await untilPods(
      zone.at(OBSERVER),
      (pods) => pods.length === 1 && isReady(pods[0]!),
    );
    return nodeOf(pod!);
  };

  for (const { what, lose, mend } of LOSSES) {
    it(`has ended before the next one starts, when ${what}`, async () => {
      const victim = await untilReady();
      try {
        await book.judgeLoss(victim, () => lose(zone, victim));
      } finally {
        await mend(zone, victim);
      }
      // The returning peer cleans up the remains of the old pod.
      assert.deepEqual(await zone.machineOf(victim).leftovers(), []);
    });
  }
});
