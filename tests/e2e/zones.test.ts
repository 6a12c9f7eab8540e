// Three zones in network namespaces, 40 ms apart, and one of them dies: whole peers (zones/run.ts).

import { deepEqual, equal, ok } from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { missingPackages } from '../debian-packages.ts';
import { HANG_MS } from '../timeouts.ts';
import { skipBecause } from '../skip-because.ts';
import { sandboxTrouble, tryInside } from '../torture/sandbox.ts';
import { NAT_PROBE } from './nat/network.ts';
import type { ZonesReport } from './zones/run.ts';
import { checkSpeedTarget } from '../speed-target.ts';

const program = fileURLToPath(new URL('./zones/run.js', import.meta.url));
const packages = [
  { name: 'iproute2', holds: '/usr/bin/ip' },
  { name: 'nftables', holds: '/usr/sbin/nft' },
];
const limitMs = 5 * HANG_MS;

function trouble(): string | undefined {
  const found = missingPackages(packages) ?? sandboxTrouble();
  if (found !== undefined) return found;
  return tryInside(NAT_PROBE) ? undefined : 'the kernel has no masquerading';
}

const observe = (): Promise<ZonesReport> =>
  new Promise((resolve, reject) => {
    execFile(process.execPath, [program], { timeout: limitMs }, (error, out, err) => {
      if (error === null) resolve(JSON.parse(out) as ZonesReport);
      else reject(new Error(`${out}${err}`));
    });
  });

describe('zones across clouds', function () {
  this.timeout(limitMs + 10_000);
  before(function () {
    skipBecause(this, 'zones behind routers', trouble());
  });

  it('answer for each other, and go on when one of them dies', async () => {
    const seen = await observe();
    console.log(`      ${JSON.stringify(seen)}`);
    deepEqual(seen.zones, ['aws open', 'office here', 'paris open']);
    // The office is the most expensive zone, and has no replica.
    equal(seen.answersBefore.includes('a'), false);
    ok(seen.answered > 0);
    deepEqual(seen.answersAfter, [seen.lost === 'b' ? 'd' : 'b']);
    checkSpeedTarget('requests failed', seen.lastFailureMs ?? 0, 2_000);
  });
});
