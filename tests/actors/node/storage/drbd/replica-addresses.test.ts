// DRBD connections follow the machine's address, and the doctor says when they are unencrypted.

import assert from 'node:assert/strict';
import { volumeReplicaCheck } from '../../../../../actors/node/health/checks/volume-replica-check.ts';
import type { Examination } from '../../../../../actors/node/health/examination.ts';
import {
  connectionIn,
  connectionsFrom,
} from '../../../../../actors/node/storage/drbd/drbd-commands.ts';

const SHOWN = `resource skein-1 {
    _remote_host {
        address\t\t\tipv6 [2001:db8::2]:17801;
    }
    _this_host {
        address\t\t\tipv6 [2001:db8::1]:17801;
        volume 0 { device minor 801; }
    }
}`;

describe('the connection of a volume replica', () => {
  it('does not count once the machine has another address', () => {
    const all = new Map([[1, connectionIn(SHOWN)!]]);
    assert.deepEqual([...connectionsFrom('2001:db8::1', all)], [[1, '2001:db8::2']]);
    assert.deepEqual([...connectionsFrom('2001:db8::9', all)], []);
  });

  it('is reported unless both machines send through WireGuard', () => {
    const sentenceFor = (address: string, ...machines: readonly (object | undefined)[]): string =>
      volumeReplicaCheck({
        peers: machines.map((machine, index) => ({ name: `m${index + 1}`, machine })),
        trustsLan: true,
        replicaPairs: [{ nodes: ['m1', 'm2'], addresses: ['10.0.0.1', address] }],
      } as unknown as Examination)
        .map(({ severity, sentence }) => `${severity} ${sentence}`)
        .join();
    const [toM1, toM2] = [{ wiredReplicas: ['m1'] }, { wiredReplicas: ['m2'] }];
    assert.equal(sentenceFor('10.0.0.2', toM2, toM1), '');
    assert.equal(sentenceFor('10.0.0.2', {}, undefined), '');
    assert.match(sentenceFor('10.0.0.2', toM2, {}), /^note .* unencrypted, over the trusted LAN/);
    assert.match(sentenceFor('203.0.113.2', {}, {}), /^fault .* no WireGuard path/);
  });
});
