// The process driver under the compliance suite.

import assert from 'node:assert/strict';
import { makeProcessHarness } from './process-driver-harness.ts';
import { containerConfig, describeDriver, podConfig, valueOf } from './driver-compliance.ts';

describeDriver('process', () => makeProcessHarness());
if (process.platform === 'linux') {
  describe('with mapped ports', () => {
    describeDriver('process', () => makeProcessHarness({ isMapped: true }));
  });
}

describe('a process pod that was stopped between the creation and the start of its container', () => {
  it('starts the container with the environment of its new sandbox', async () => {
    const harness = await makeProcessHarness();
    try {
      const pod = podConfig();
      const create = async (CODE: string): Promise<string> => {
        valueOf(await harness.driver().runPod(pod));
        const config = containerConfig(pod, ['sh', '-c', 'exit $CODE'], { environment: { CODE } });
        return valueOf(await harness.driver().createContainer(config));
      };
      await create('1');
      valueOf(await harness.driver().stopPod(pod.uid));
      await harness.crashPeer();
      valueOf(await harness.driver().startContainer(await create('2')));
      const exitCode = async (): Promise<number | undefined> =>
        valueOf(await harness.driver().containers(pod.uid))[0]?.exit?.exitCode;
      await harness.until(async () => (await exitCode()) !== undefined);
      assert.equal(await exitCode(), 2);
    } finally {
      await harness.close();
    }
  });
});
