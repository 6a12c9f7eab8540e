// Two drivers at one peer: a pod runs under the driver that its handler names, and later calls are routed to that
// driver.

import assert from 'node:assert/strict';
import { createRoutingDriver } from '../../../../actors/node/containers/driver/routing-driver.ts';
import { createSimulatedContainerHost } from '../../../simulation/simulated-container-driver.ts';
import { containerConfig, podConfig, valueOf } from './driver-compliance.ts';
import { createSimulation } from '../../../runtime/simulator/simulation.ts';

describe('a routing driver', () => {
  it('runs pods as processes where their handler says so, and others in the engine', async () => {
    const simulation = createSimulation('two drivers');
    const { clock } = simulation.peer('machine');
    const { random } = simulation;
    const host = (addressPrefix: string) =>
      createSimulatedContainerHost({ clock, random, addressPrefix });
    const [engine, processes] = [host('10.1.1'), host('127.70.3')];
    const driver = createRoutingDriver(
      { ...engine.driver(), name: 'cri' },
      { ...processes.driver(), name: 'process' },
    );
    const settle = async <T>(call: Promise<T>): Promise<T> => {
      let isDone = false;
      void call.finally(() => (isDone = true));
      await simulation.run({ until: () => isDone, limitMs: 60_000 });
      return call;
    };
    const seen: string[] = [];
    driver.watch(({ podUid, state }) => seen.push(`${podUid} ${state}`));
    const lost: string[] = [];
    driver.watchSandboxes(({ config }) => lost.push(config.uid));
    valueOf(await settle(driver.open()));
    const [image, program] = [podConfig(), podConfig({ runtimeHandler: 'process' })];
    const ids: string[] = [];
    for (const pod of [image, program]) {
      valueOf(await settle(driver.runPod(pod)));
      const id = valueOf(await driver.createContainer(containerConfig(pod, ['simulate'])));
      valueOf(await settle(driver.startContainer(id)));
      ids.push(id);
    }
    assert.deepEqual(
      engine.running().map(({ podUid }) => podUid),
      [image.uid],
    );
    assert.deepEqual(
      processes.running().map(({ podUid }) => podUid),
      [program.uid],
    );
    assert.equal(valueOf(await driver.pods()).length, 2);
    assert.equal(driver.name, 'cri,process');
    assert.equal(driver.forHandler!('process').name, 'process');
    assert.equal(driver.forHandler!(undefined).name, 'cri');
    engine.loseSandbox(image.uid);
    assert.deepEqual(lost, [image.uid]);
    for (const id of ids) valueOf(await settle(driver.stopContainer(id, 1_000)));
    assert.deepEqual([...engine.running(), ...processes.running()], []);
    assert.deepEqual(seen.filter((each) => each.endsWith('exited')).length, 2);
    for (const { uid } of [image, program]) valueOf(await settle(driver.removePod(uid)));
    assert.deepEqual(valueOf(await driver.pods()), []);
    const nobody = await settle(driver.startContainer('nobody/main_0'));
    assert.equal(nobody.ok ? 'ok' : nobody.error.code, 'not-found');
  });
});
