// A cri driver on a machine of its own that must leave nothing there.

import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createCriContainerDriver } from '../../../../actors/node/containers/cri/cri-container-driver.ts';
import type { CriDriverOptions } from '../../../../actors/node/containers/cri/cri-container-driver.ts';
import { createSystemClock } from '../../../../runtime/index.ts';
import type { ContainerDriver } from '../../../../actors/node/containers/driver/container-driver.ts';
import type { Machine } from '../../../containerd/machine.ts';
import { killSandbox } from '../../../containerd/sandbox-loss.ts';
import { saysReady, valueOf, type DriverHarness } from './driver-compliance.ts';
import { until } from '../../../until.ts';
import { createRingLogger } from '../../../runtime/simulator/ring-logger.ts';
// The program that guards pods is bundled, and the bundle must be as new as the driver.
import '../../../program.ts';

/** The engine sends no change notifications here, so the tests poll. */
const POLL_INTERVAL_MS = 5;

/** A container's first process must install signal handlers, or the kernel does not deliver signals to it. */
const script = (text: string): readonly string[] => ['sh', '-c', text];

export interface CriHarness extends DriverHarness {
  readonly image: string;
  /** The driver's own. */
  readonly directory: string;
  readonly loseSandbox: (uid: string) => Promise<void>;
}

let serial = 0;

export async function makeCriHarness(
  machine: Machine,
  options: Partial<CriDriverOptions> = {},
): Promise<CriHarness> {
  const directory = mkdtempSync(join(tmpdir(), 'skein-cri-'));
  const owner = `test-${serial++}`;
  const make = async (): Promise<ContainerDriver> => {
    const driver = createCriContainerDriver({
      socket: machine.socket,
      owner,
      directory,
      log: createRingLogger(createSystemClock()),
      ...options,
    });
    const opened = await driver.open();
    if (!opened.ok) await driver.close();
    valueOf(opened);
    return driver;
  };
  let driver = await make();
  const image = valueOf(await driver.images!.pull(machine.image('busybox:1'), undefined)).id;
  return {
    image,
    directory,
    programs: {
      runsUntilStopped: script(
        'trap "exit 143" TERM; echo ready; while :; do sleep 1000 & wait $!; done',
      ),
      ignoresTerm: script('trap "" TERM; echo ready; while :; do sleep 0.05; done'),
      exitsWith: (code) => script(`sleep 0.05; exit ${code}`),
      answersOn: (port) => [
        'nc',
        '-ll',
        '-p',
        String(port),
        '-e',
        'sh',
        '-c',
        'printf "got "; cat',
      ],
      missing: ['no-such-program-anywhere'],
      execExitsWith: (code) => script(`exit ${code}`),
    },
    driver: () => driver,
    isReady: saysReady,
    crashPeer: async () => {
      await driver.close();
      driver = await make();
    },
    loseSandbox: (uid) => killSandbox(machine, uid),
    until: (holds) => until(String(holds), holds, POLL_INTERVAL_MS),
    settle: (call) => call,
    close: async () => {
      for (const { config } of valueOf(await driver.pods())) {
        valueOf(await driver.removePod(config.uid));
      }
      await driver.close();
      assert.deepEqual(await machine.leftovers(), []);
      rmSync(directory, { recursive: true });
    },
  };
}
