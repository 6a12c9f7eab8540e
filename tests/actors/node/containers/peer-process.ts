// A peer's process driver in a process of its own, so that a test can kill it. Starts one container, says so, and waits.

import { createProcessContainerDriver } from '../../../../actors/node/containers/process/process-container-driver.ts';
import { createSystemClock } from '../../../../runtime/index.ts';
import { valueOf } from './driver-compliance.ts';
import { ownAddressRange } from './process-driver-harness.ts';
import { createRingLogger } from '../../../runtime/simulator/ring-logger.ts';

const [directory = '', uid = '', script = '', dieAfter = ''] = process.argv.slice(2);
const driver = createProcessContainerDriver({
  directory,
  addressRange: ownAddressRange,
  log: createRingLogger(createSystemClock()),
});
valueOf(await driver.open());
const pod = { uid, name: 'p', namespace: 'd', hostname: 'p', ports: [], graceMs: 1_000 };
const made = driver.runPod(pod);
if (dieAfter === 'launch') {
  // Between asking for a keeper and knowing that it lives.
  setTimeout(() => process.kill(process.pid, 'SIGKILL'), 15);
}
valueOf(await made);
const id = valueOf(
  await driver.createContainer({
    podUid: uid,
    name: 'main',
    attempt: 0,
    image: '',
    command: ['sh', '-c', script],
    environment: {},
    workingDirectory: '',
  }),
);
const started = driver.startContainer(id);
if (dieAfter === 'start') setImmediate(() => process.kill(process.pid, 'SIGKILL'));
valueOf(await started);
process.stdout.write('started\n');
setInterval(() => {}, 60_000);
