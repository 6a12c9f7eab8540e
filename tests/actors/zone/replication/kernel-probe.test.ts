// The probe of an unreachable peer's kernel. Real machines that answer or not are in tests/torture/containers.test.ts.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { probeKernelByTcp } from '../../../../actors/zone/replication/node-lifecycle/tcp-kernel-probe.ts';

const probe = (addresses: readonly string[]): Promise<boolean> =>
  probeKernelByTcp({ peer: 'other', status: 'dead', incarnation: 1, addresses, facts: {} });

describe('the kernel probe', () => {
  it("does not mistake a response from this machine's own kernel for another peer's", async () => {
    const server = createServer().listen(0, '127.0.0.1');
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    try {
      assert.equal(await probe([`127.0.0.1:${port}`]), false);
      assert.equal(await probe([`localhost:${port}`]), false);
    } finally {
      server.close();
    }
  });

  it('treats a peer without a usable address as unreachable', async () => {
    assert.equal(await probe([]), false);
    assert.equal(await probe(['/no/address']), false);
  });
});
