// How many calls a rolling update makes to real engines, with the workload of the comparison in tests/bench/rivals/.

import assert from 'node:assert/strict';
import { skeinOrchestrator } from '../bench/rivals/skein.ts';
import { untilSucceeds } from '../bench/rivals/observer.ts';
import { runOn } from '../bench/rivals/orchestrator.ts';
import { nextMark, onNewMachines, PODS, timeDeploy } from '../bench/rivals/steps.ts';
import { PROGRAM } from '../program.ts';
import { skipBecause } from '../skip-because.ts';
import { countCalls } from './call-counter.ts';
import { machineTrouble } from './machine.ts';

describe('a rolling update of 30 pods on three machines', () => {
  it('makes at most 480 calls to their engines, until the old pods are gone', async function () {
    skipBecause(this, 'containerd', await machineTrouble());
    const skein = skeinOrchestrator(PROGRAM);
    await onNewMachines(skein, async (real, disk) => {
      const counters = await Promise.all(real.map(({ socket }) => countCalls(socket)));
      const machines = real.map((one, index) => ({ ...one, socket: counters[index]!.socket }));
      const [first] = machines;
      const command = (...words: readonly string[]): Promise<string> =>
        runOn(first!, [process.execPath, PROGRAM, ...words, `--kubeconfig=${disk[0]}/kubeconfig`]);
      const rollOut = async (): Promise<number> => {
        await timeDeploy(skein, first!, { name: 'web', replicas: PODS, mark: nextMark() });
        await command('rollout', 'status', 'deployment/web');
        await untilSucceeds(async () => {
          const pods = await command('get', 'pods', '-o', 'name');
          assert.equal(pods.trim().split('\n').length, PODS);
        });
        return counters.reduce((sum, { count }) => sum + count(), 0);
      };
      try {
        await skein.start(machines, disk);
        const before = await rollOut();
        const calls = (await rollOut()) - before;
        process.stdout.write(`      ${calls} calls\n`);
        assert.ok(calls <= 480, `${calls} calls`);
      } finally {
        for (const { close } of counters) close();
      }
    });
  });
});
