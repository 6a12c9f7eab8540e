// Runs a scenario of default-flags.ts from a test.

import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { HANG_MS } from '../../timeouts.ts';
import { sandboxTrouble, tryInside } from '../../torture/sandbox.ts';
import { NAT_PROBE } from '../nat/network.ts';
import type { Scenario } from './default-flags.ts';

export const SCENARIO_TIMEOUT_MS = 5 * HANG_MS;

/** Why the scenarios cannot run on this machine. */
export const scenarioTrouble = (): string | undefined =>
  sandboxTrouble() ??
  (tryInside(NAT_PROBE) ? undefined : 'iproute2, nftables or masquerading is missing');

/** Rejects with the failed step and the peers' logs. `released` is the program of release 0.5.0. */
export async function runScenario(scenario: Scenario, released = ''): Promise<void> {
  const program = fileURLToPath(new URL('./default-flags.js', import.meta.url));
  await promisify(execFile)(process.execPath, [program, scenario, released], {
    timeout: SCENARIO_TIMEOUT_MS,
  });
}
