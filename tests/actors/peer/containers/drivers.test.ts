// How a peer chooses its container driver, and what happens to its pods when the driver changes.

import assert from 'node:assert/strict';
import { statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ContainerDriver } from '../../../../actors/node/containers/driver/container-driver.ts';
import { removeLeftPods } from '../../../../actors/node/containers/found-pods.ts';
import {
  hostDrivers,
  type HostDrivers,
} from '../../../../actors/peer/host/adapters/containers-adapters.ts';
import type { HostOptions } from '../../../../actors/peer/host/host-options.ts';
import { createSystemClock } from '../../../../runtime/index.ts';
import { machinesOrSkip, startMachine, type Machine } from '../../../containerd/machine.ts';
import { temporaryDirectory } from '../../../e2e/cluster.ts';
import { podConfig, valueOf } from '../../node/containers/driver-compliance.ts';
import { NETWORK, READY, startFakeEngine } from '../../node/containers/fake-engine.ts';
import type { FakeEngine } from '../../node/containers/fake-engine.ts';
import { createRingLogger } from '../../../runtime/simulator/ring-logger.ts';

describe('a peer that starts again', () => {
  it('writes nothing to a disk that may be full while it runs pods as before', async () => {
    const { path, remove } = temporaryDirectory();
    const at = (name: string): string => join(path, name);
    const paths = { pods: at('pods'), engine: at('engine'), drivers: at('drivers.json') };
    const log = createRingLogger(createSystemClock());
    const begin = async (): Promise<number> => {
      await hostDrivers(
        { drivers: ['process'], log },
        { peer: 'p', paths, address: () => '127.0.0.1' },
      );
      return statSync(paths.drivers).ino;
    };
    assert.equal(await begin(), await begin());
    remove();
  });
});

describe('a peer that ignored an engine because of a warning, as an earlier release did', () => {
  const warning = { type: 'ContainerdHasNoDeprecationWarnings', status: false };
  const Status = () => ({ status: { conditions: [READY, NETWORK, warning] } });
  let engine: FakeEngine;
  beforeEach(async () => {
    engine = await startFakeEngine({ Status });
  });
  afterEach(() => engine.close());

  /** Starts with what that release wrote, and again without a flag. */
  const start = async (
    requests: Pick<HostOptions, 'drivers'>,
    prepare: (driver: ContainerDriver) => Promise<unknown> = async () => undefined,
  ): Promise<readonly string[]> => {
    const at = (name: string): string => join(engine.directory, name);
    const paths = { pods: at('pods'), engine: at('engine'), drivers: at('drivers.json') };
    const place = { peer: 'p', paths, address: () => '127.0.0.1', sockets: [engine.socket] };
    const log = createRingLogger(createSystemClock());
    const before = (await hostDrivers({ drivers: ['process'], log }, place)).create(undefined);
    await prepare(before);
    await before.close();
    writeFileSync(paths.drivers, '{"drivers":["process"]}\n');
    await hostDrivers({ ...requests, log }, place);
    const { names, create } = await hostDrivers({ log }, place);
    const driver = create(undefined);
    if (driver.name === 'process') await removeLeftPods(driver, log);
    await driver.close();
    return names;
  };

  it('runs its pods there once it has none left that are processes', async () => {
    assert.deepEqual(await start({}), ['cri']);
  });

  it('keeps running pods that are processes', async () => {
    const run = async (driver: ContainerDriver): Promise<void> => {
      valueOf(await driver.open());
      valueOf(await driver.runPod(podConfig()));
    };
    assert.deepEqual(await start({}, run), ['process']);
  });

  it('runs them as processes on request', async () => {
    assert.deepEqual(await start({ drivers: ['process'] }), ['process']);
  });
});

describe('a peer that finds no container engine', () => {
  let engine: FakeEngine;
  beforeEach(async () => {
    engine = await startFakeEngine({});
  });
  afterEach(() => engine.close());

  const start = (isService: boolean, sockets: readonly string[]): Promise<HostDrivers> => {
    const at = (name: string): string => join(engine.directory, name);
    const paths = { pods: at('pods'), engine: at('engine'), drivers: at('drivers.json') };
    const log = createRingLogger(createSystemClock());
    return hostDrivers(
      { isService, log },
      { peer: 'p', paths, address: () => '127.0.0.1', sockets },
    );
  };

  it('runs no pod as a process if it is a service, and takes an engine at a later start', async () => {
    const first = await start(true, []);
    assert.match(first.engineProblem!, /neither containerd nor CRI-O/);
    const refused = await first.create(undefined).runPod(podConfig());
    assert.match(refused.ok ? '' : refused.error.message, /no container engine.*skein install/);
    const second = await start(true, [engine.socket]);
    assert.deepEqual([second.names, second.engineProblem], [['cri'], undefined]);
  });

  it('keeps the process driver that it fell back to before, and says why images cannot run', async () => {
    await start(false, []);
    const upgraded = await start(true, [engine.socket]);
    assert.deepEqual(upgraded.names, ['process']);
    assert.match(upgraded.engineProblem!, /answers now, but the peer keeps the driver/);
  });
});

describe('a peer on a machine with a container engine', () => {
  let machine: Machine;
  before(function () {
    return machinesOrSkip(this);
  });
  before(async () => {
    machine = await startMachine();
  });
  after(() => machine?.close());

  const choose = (
    peer: string,
    requests: Pick<HostOptions, 'drivers' | 'criSocket'>,
  ): Promise<HostDrivers> => {
    const at = (name: string): string => join(machine.directory, peer, name);
    const paths = { pods: at('pods'), engine: at('engine'), drivers: at('drivers.json') };
    const place = { peer, paths, address: () => machine.address };
    return hostDrivers({ ...requests, log: createRingLogger(createSystemClock()) }, place);
  };

  it('runs its pods there, and keeps them although the engine is down when it restarts', async () => {
    const chosen = await choose('lasting', { criSocket: machine.socket });
    const driver = chosen.create(undefined);
    assert.equal(driver.name, 'cri');
    await driver.close();
    await machine.engine.kill();
    try {
      const again = (await choose('lasting', {})).create(undefined);
      assert.equal(again.name, 'cri');
      const opened = await again.open();
      assert.equal(opened.ok ? 'ok' : opened.error.code, 'unavailable');
      await again.close();
      await assert.rejects(
        choose('new', { criSocket: machine.socket }),
        /no container engine answers/,
      );
    } finally {
      await machine.engine.start();
    }
  });

  it('offers both when told so, and leaves nothing in the engine once it is told otherwise', async () => {
    const both = { drivers: ['cri', 'process'], criSocket: machine.socket } as const;
    const driver = (await choose('changing', both)).create(undefined);
    assert.equal(driver.name, 'cri,process');
    valueOf(await driver.open());
    assert.equal(valueOf(await driver.runPod(podConfig())).state, 'ready');
    await driver.close();
    const other = (await choose('changing', { drivers: ['process'] })).create(undefined);
    assert.equal(other.name, 'process');
    assert.deepEqual(await machine.leftovers(), []);
  });
});
