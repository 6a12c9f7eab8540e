// Which links a pod's command changes, with programs that answer like those of a machine.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { enableHairpin } from '../../../../../actors/node/routing/services/hairpin.ts';

const run = promisify(execFile);

const DONE_PORT = '4: veth0@if2: <UP> mtu 1500 bridge_slave cost 2 hairpin on guard off';
const NEW_PORT = '5: veth1@if2: <UP> mtu 1500 bridge_slave cost 2 hairpin off guard off';

/** The links that `bridge` is told of, where the kernel answers `route` and all links are on that bridge. */
async function changedLinks(route: string): Promise<string> {
  const machine = `
    ip() {
      case "$*" in
        'route get'*) echo '${route}' ;;
        '-d '*'type veth') printf '%s\\n' '${DONE_PORT}' '${NEW_PORT}' ;;
        *) printf '%s\\n' '2: eth0: <UP> mtu 1500' '5: veth1@if2: <UP> mtu 1500' ;;
      esac
    }
    bridge() { echo "$4"; }`;
  const { stdout } = await run('sh', ['-c', `${machine}\n${enableHairpin('10.88.0.5')}`]);
  return stdout.trim();
}

describe('the command that lets pods on a bridge reach themselves', () => {
  it('changes the links of new pods, never that of the machine', async () => {
    assert.equal(await changedLinks('10.88.0.5 dev cni0 src 10.88.0.1 uid 0'), 'veth1');
    const six = 'fd00::5 from :: dev cni0 proto kernel src fd00::1 metric 256 pref medium';
    assert.equal(await changedLinks(six), 'veth1');
  });

  it('changes nothing if the pod is gone, and its address routes to the gateway', async () => {
    assert.equal(await changedLinks('10.88.0.5 via 192.0.2.1 dev br0 src 192.0.2.7 uid 0'), '');
  });
});
