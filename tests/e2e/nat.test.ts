// Peers behind routers that masquerade, and networks that change: whole peers in network namespaces (nat/run.ts).

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { DIAL_REASON } from '../../mesh/index.ts';
import { missingPackages } from '../debian-packages.ts';
import { HANG_MS } from '../timeouts.ts';
import { skipBecause } from '../skip-because.ts';
import { sandboxTrouble, tryInside } from '../torture/sandbox.ts';
import { NAT_PROBE } from './nat/network.ts';
import type { NatReport } from './nat/run.ts';

const program = fileURLToPath(new URL('./nat/run.js', import.meta.url));
const packages = [
  { name: 'iproute2', holds: '/usr/bin/ip' },
  { name: 'nftables', holds: '/usr/sbin/nft' },
];
const limitMs = 5 * HANG_MS;

/** Why it cannot be done here, as a sentence; undefined when it can. */
function natTrouble(): string | undefined {
  const trouble = missingPackages(packages) ?? sandboxTrouble();
  if (trouble !== undefined) return trouble;
  return tryInside(NAT_PROBE) ? undefined : 'the kernel has no masquerading';
}

const observe = (): Promise<NatReport> =>
  new Promise((resolve, reject) => {
    execFile(process.execPath, [program], { timeout: limitMs }, (error, out, err) => {
      if (error === null) resolve(JSON.parse(out) as NatReport);
      else reject(new Error(`${out}${err}`));
    });
  });

describe('peers across clouds', function () {
  this.timeout(limitMs + 10_000);
  before(function () {
    skipBecause(this, 'routers', natTrouble());
  });

  it('are relayed where they must be and direct where they can', async () => {
    const seen = await observe();
    console.log(`      ${JSON.stringify(seen)}`);
    // Two peers behind NAT are relayed through the peer that both can dial, for Raft traffic and for Services.
    assert.match(seen.pair, /^a and c are relayed via b, which is slower \(a to c: .*c to a: /);
    assert.ok(seen.pair.includes(DIAL_REASON.noRoute), seen.pair);
    assert.equal(seen.answer, 'from a');
    // A firewall drops the packets between two linked peers, and is then removed.
    assert.match(
      seen.parted,
      /^b and d are relayed via [ac], .*-> allow inbound TCP at 192\.0\.2\.[23]:7460$/,
    );
    assert.ok(seen.parted.includes(DIAL_REASON.silent), seen.parted);
  });
});
