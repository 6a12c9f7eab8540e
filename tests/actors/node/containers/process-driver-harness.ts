// A process driver in a directory of its own that must leave no process and no file behind.

import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createProcessContainerDriver } from '../../../../actors/node/containers/process/process-container-driver.ts';
import type { ProcessDriverOptions } from '../../../../actors/node/containers/process/process-container-driver.ts';
import { markedProcesses } from '../../../../actors/node/containers/keeper/stray-processes.ts';
import { createSystemClock } from '../../../../runtime/index.ts';
import type { ContainerDriver } from '../../../../actors/node/containers/driver/container-driver.ts';
import { saysReady, valueOf, type DriverHarness } from './driver-compliance.ts';
import { until } from '../../../until.ts';
import { createRingLogger } from '../../../runtime/simulator/ring-logger.ts';
// The program that guards pods is bundled, and the bundle must be as new as the driver.
import '../../../program.ts';

export interface ProcessHarness extends DriverHarness {
  readonly directory: string;
  readonly podPath: (uid: string) => string;
}

const isLinux = process.platform === 'linux';

/** Other tests may run on this machine, and peers, which have 127.64.0.0/10: programs of pods must find their ports free. */
export const ownAddressRange = `127.${128 + ((process.pid >> 8) % 127)}.${process.pid & 255}.0/24`;

/** Other processes send no change notifications, so the tests poll. */
const POLL_INTERVAL_MS = 5;

const server = (
  port: number,
): string => `require('node:net').createServer({ allowHalfOpen: true }, (socket) => {
  let all = '';
  socket.on('data', (chunk) => (all += chunk));
  socket.on('end', () => socket.end('got ' + all));
}).listen(${port}, process.env.SKEIN_TEST_IP)`;

export async function makeProcessHarness(
  options: Partial<ProcessDriverOptions> & { readonly isMapped?: boolean } = {},
): Promise<ProcessHarness> {
  const { isMapped = !isLinux, ...rest } = options;
  const directory = rest.directory ?? mkdtempSync(join(tmpdir(), 'skein-pods-'));
  const make = async (): Promise<ContainerDriver> => {
    const driver = createProcessContainerDriver({
      log: createRingLogger(createSystemClock()),
      ...(isMapped ? {} : { addressRange: ownAddressRange }),
      ...rest,
      directory,
    });
    valueOf(await driver.open());
    return driver;
  };
  let driver = await make();
  const podPath = (uid: string): string => join(directory, 'pods', uid);
  return {
    directory,
    podPath,
    programs: {
      runsUntilStopped: ['sh', '-c', 'echo ready; exec sleep 1000'],
      ignoresTerm: ['sh', '-c', 'trap "" TERM; echo ready; while :; do sleep 0.05; done'],
      exitsWith: (code) => ['sh', '-c', `sleep 0.05; exit ${code}`],
      answersOn: (port) => [process.execPath, '-e', server(port)],
      missing: ['no-such-program-anywhere'],
      execExitsWith: (code) => ['sh', '-c', `exit ${code}`],
    },
    driver: () => driver,
    isReady: saysReady,
    crashPeer: async () => {
      await driver.close();
      driver = await make();
    },
    until: (holds) => until(String(holds), holds, POLL_INTERVAL_MS),
    settle: (call) => call,
    close: async () => {
      const uids = valueOf(await driver.pods()).map(({ config }) => config.uid);
      for (const uid of uids) valueOf(await driver.removePod(uid));
      await driver.close();
      assert.deepEqual(readdirSync(join(directory, 'pods')), []);
      assert.deepEqual(readdirSync(join(directory, 'work')), []);
      for (const uid of uids) {
        const isGone = async (): Promise<boolean> =>
          (await markedProcesses(`${uid}/`)).length === 0;
        await until(`the end of all processes of pod ${uid}`, isGone, POLL_INTERVAL_MS);
      }
      rmSync(directory, { recursive: true });
    },
  };
}
