// `skein doctor --probe` on machines with containerd, no registry, and not even the engine's sandbox image.

import assert from 'node:assert/strict';
import { machinesOrSkip } from '../containerd/machine.ts';
import { run } from './cluster.ts';
import { startMachineZone, type MachineZone } from './machine-zone.ts';
import { eventually } from '../until.ts';

describe('the probe of the doctor', function () {
  let zone: MachineZone;

  before(function () {
    return machinesOrSkip(this);
  });
  before(async () => {
    zone = await startMachineZone(2, { hasPodNetwork: false });
    for (const name of zone.names) await zone.machineOf(name).registry.kill();
  });
  after(() => zone?.end());

  const firewall = async (script: string): Promise<void> => {
    const [program, ...words] = [...zone.machineOf('peer-2').inside, 'nft', script];
    assert.equal((await run(program, words, {}, '')).code, 0);
  };

  it('runs real pods on all nodes, and removes them', async () => {
    const { code, out } = await zone.skein('peer-1', ['doctor', '--probe', '-o', 'json']);
    assert.equal(code, 0, out);
    const { nodes } = JSON.parse(out).status as {
      readonly nodes: readonly { readonly steps: readonly Record<string, string>[] }[];
    };
    const passed = ['pod', 'dns', 'service', 'pod-to-pod', 'ingress'].map((one) => `${one} passed`);
    assert.deepEqual(
      nodes.map(({ steps }) => steps.map(({ name, outcome }) => `${name} ${outcome}`)),
      [passed, passed],
    );
    await eventually(
      () => zone.skein('peer-1', ['get', 'pods', '-A', '-o', 'name']),
      (pods) => pods.code === 0 && pods.out === '',
    );
    assert.match((await zone.skein('peer-1', ['doctor'])).out, /^last probe: passed on 2 of 2/m);
  });

  it('finds a firewall whose rules look harmless, and plain doctor remembers that', async () => {
    await firewall(`add table inet own
      add chain inet own forward { type filter hook forward priority 0; }
      add rule inet own forward meta l4proto tcp tcp dport 1024-65535 drop
      add chain inet own input { type filter hook input priority 0; }
      add rule inet own input tcp dport 443 reject`);
    const { code, out } = await zone.skein('peer-1', ['doctor', '--probe', '--node', 'peer-2']);
    assert.equal(code, 1, out);
    assert.match(out, /^fault {2}peer-2: the pod did not reach a pod on peer-1/m);
    assert.match(out, /peer-1 did not reach \S+ at port 443/);
    const plain = await zone.skein('peer-1', ['doctor']);
    assert.equal(plain.code, 1);
    assert.match(plain.out, /in the last probe of peer-2, the pod did not reach/);
  });
});
