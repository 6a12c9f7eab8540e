// When the doctor reports Nodes with one address.

import assert from 'node:assert/strict';
import { diagnose } from '../../../../actors/node/health/diagnosis.ts';
import type { Examination } from '../../../../actors/node/health/examination.ts';
import { FURTHER_KEY } from '../../../../actors/objects/routing/further-addresses.ts';

interface Machine {
  readonly internal: string;
  readonly boot?: string;
  readonly port?: number;
  readonly further?: string;
}

/** All machines are behind one NAT, and have a kernel of their own unless they name one. */
function remedies(...machines: readonly Machine[]): readonly (string | undefined)[] {
  const peers = machines.map(({ internal, port = 7460 }, at) => ({
    peer: `m${at}`,
    name: `m${at}`,
    version: '1',
    addresses: [`${internal}:${port}`],
    crooked: [],
    noDatagrams: [],
  }));
  const nodes = machines.map(({ internal, boot, further }, at) => ({
    metadata: { name: `m${at}`, annotations: { [FURTHER_KEY]: further } },
    status: {
      nodeInfo: { bootID: boot ?? `boot ${at}` },
      addresses: [
        { type: 'InternalIP', address: internal },
        { type: 'ExternalIP', address: '203.0.113.1' },
      ],
    },
  }));
  const examination = { peers, nodes, silent: [], dead: [], nameOf: String, waiting: [] };
  return diagnose(examination as unknown as Examination)
    .findings.filter(({ check, severity }) => check === 'address' && severity === 'fault')
    .map(({ remedy }) => remedy);
}

describe('two Nodes with one internal address', () => {
  const internal = '10.0.0.100';

  it('are a fault, whose remedy names the addresses that only one of them has', () => {
    const found = remedies(
      { internal, further: '10.0.0.1,10.0.0.101' },
      { internal, further: '10.0.0.2,10.0.0.101' },
    );
    assert.match(found.join(), /--internal-ip .*\(m0 has 10\.0\.0\.1; m1 has 10\.0\.0\.2\)$/);
  });

  it('are a fault in containers of one kernel too', () => {
    assert.equal(remedies({ internal, boot: 'one' }, { internal, boot: 'one' }).length, 1);
  });

  it('are none on one machine, and neither is a shared public address', () => {
    assert.deepEqual(
      remedies({ internal, boot: 'one' }, { internal, boot: 'one', port: 7461 }),
      [],
    );
    assert.deepEqual(remedies({ internal: '127.0.0.1' }, { internal: '127.0.0.1' }), []);
    assert.deepEqual(remedies({ internal }, { internal: '10.0.0.2' }), []);
  });
});
