// The rules for 127.0.0.11 in a pod's network namespace keep its loopback addresses private.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import {
  REDIRECT,
  redirectRules,
} from '../../../../../actors/node/containers/cri/sandbox-networks.ts';
import { machineTrouble } from '../../../../containerd/machine.ts';
import { skipBecause } from '../../../../skip-because.ts';

/** A neighbour sends one datagram to a loopback address of the pod, and then one to the pod's own address. */
const SCRIPT = `set -e
mount -t tmpfs none /run
ip netns add neighbour
ip link add eth0 type veth peer name eth0 netns neighbour
ip address add 10.0.0.1/24 dev eth0
ip link set eth0 up
ip link set lo up
ip -n neighbour address add 10.0.0.2/24 dev eth0
ip -n neighbour link set eth0 up
ip netns exec neighbour sh -c 'echo 1 >/proc/sys/net/ipv4/conf/all/route_localnet'
ip -n neighbour route add 127.0.0.1 via 10.0.0.1
${REDIRECT}
"$0" -e "$1"`;

const RECEIVER = `const socket = require('node:dgram').createSocket('udp4');
const send = 'for to in 127.0.0.1 10.0.0.1; do echo $to >/dev/udp/$to/5000; done';
socket.bind(5000, () => require('node:child_process').execFileSync('ip', ['netns', 'exec', 'neighbour', 'bash', '-c', send]));
socket.once('message', (text) => { process.stdout.write(text); socket.close(); });`;

const firstReached = (rules: string): string =>
  execFileSync('unshare', ['--net', '--mount', 'sh', '-c', SCRIPT, process.execPath, RECEIVER], {
    input: rules,
    encoding: 'utf8',
    timeout: 60_000,
  }).trim();

describe('the redirection of 127.0.0.11', () => {
  before(async function () {
    skipBecause(this, 'traffic', await machineTrouble());
  });

  it("does not let a neighbour reach the pod's loopback addresses", () => {
    assert.equal(firstReached(''), '127.0.0.1', 'without the rules');
    assert.equal(firstReached(redirectRules('10.0.0.2')), '10.0.0.1');
  });
});
