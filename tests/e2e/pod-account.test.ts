// An ordinary pod on a real containerd finds its ServiceAccount credentials where in-cluster clients look for them.

import assert from 'node:assert/strict';
import { machinesOrSkip } from '../containerd/machine.ts';
import { startMachineZone, type MachineZone } from './machine-zone.ts';
import { eventually } from '../until.ts';

const pods = '/api/v1/namespaces/default/pods';

describe('a pod in a container of its own', function () {
  let zone: MachineZone;

  before(function () {
    return machinesOrSkip(this);
  });
  before(async () => {
    zone = await startMachineZone(1);
  });
  after(() => zone?.end());

  it('has a token of its account, the authority that it can trust, and its namespace', async () => {
    const place = '/var/run/secrets/kubernetes.io/serviceaccount';
    const script = `cd ${place}; cut -c 1-3 token; head -n 1 ca.crt; cat namespace; echo; exec sleep 1000`;
    const body = {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: 'who' },
      spec: {
        terminationGracePeriodSeconds: 1,
        containers: [
          {
            name: 'main',
            image: zone.machineOf('peer-1').image('busybox:1'),
            command: ['sh', '-c', script],
          },
        ],
      },
    };
    await zone.at('peer-1').json({ method: 'POST', path: pods, body });
    const told = await eventually(
      async () => (await zone.skein('peer-1', ['logs', 'who'])).out,
      (text) => text.split('\n').length > 3,
    );
    assert.equal(told, 'eyJ\n-----BEGIN CERTIFICATE-----\ndefault\n');
    await zone.at('peer-1').json({ method: 'DELETE', path: `${pods}/who` });
    await eventually(
      async () => (await zone.at('peer-1').json<{ items: unknown[] }>({ path: pods })).items.length,
      (count) => count === 0,
    );
  });
});
