// `kubectl debug`: a container that is added to a running pod to look into it.

import assert from 'node:assert/strict';
import { run, temporaryDirectory, type Ran } from '../e2e/cluster.ts';
import { clientsOrSkip, type ClientRelease } from './clients.ts';
import { accessWords, useSharedCluster } from './shared-cluster.ts';

const POD = JSON.stringify({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'patient' },
  spec: {
    terminationGracePeriodSeconds: 1,
    containers: [{ name: 'main', image: 'none', command: ['sleep', '1000'] }],
  },
});

describe('kubectl debug', function () {
  const shared = useSharedCluster();
  const home = temporaryDirectory();
  after(() => home.remove());

  for (const release of ['1.36', '1.30'] as const satisfies readonly ClientRelease[]) {
    it(`${release} runs a command or a shell beside the containers of a pod, and leaves them alone`, async function () {
      const { kubectl: program } = await clientsOrSkip(this, release);
      const namespace = `debug-${release.replace('.', '-')}`;
      const kubectl = (words: string, input = ''): Promise<Ran> => {
        const where = [...accessWords(shared()), '-n', namespace];
        return run(program, [...where, ...words.split(' ')], { HOME: home.path }, input);
      };
      const says = async (words: string, expected: RegExp, input = ''): Promise<void> => {
        const ran = await kubectl(words, input);
        assert.equal(ran.code, 0, ran.err);
        assert.match(ran.out, expected);
      };
      await says(`create namespace ${namespace}`, /created/);
      await says('create -f -', /created/, POD);
      await says('wait pod/patient --for=condition=Ready --timeout=30s', /met/);
      const profile = '--profile=baseline';
      if (release === '1.36')
        assert.ok((await kubectl('debug patient --image=busybox')).err.includes(profile));
      // The shell is the machine's own: this driver runs no images.
      await says(
        `debug patient -i --image=busybox -c shell ${profile}`,
        /^seen 42$/m,
        'echo seen $((6 * 7))\nexit\n',
      );
      await says(
        `debug patient --image=busybox -c look --target=main ${profile} -- echo looked`,
        /^Targeting container "main"/,
      );
      const path = '.status.ephemeralContainerStatuses[?(@.name=="look")].state.terminated.reason';
      await says(`wait pod/patient --for=jsonpath={${path}}=Completed --timeout=30s`, /met/);
      await says('logs patient -c look', /^looked$/m);
      await says('get pod patient', /^patient +1\/1 +Running +0 /m);
      await says('delete pod patient', /deleted/);
    });
  }
});
