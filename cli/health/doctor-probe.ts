// `skein doctor --probe`: asks a peer to run real pods on nodes, and formats the results.

import { once } from 'node:events';
import type { Client } from '../client/client.ts';
import { isNotFound, refused } from '../shell/failure.ts';
import type { Probe } from '../../actors/index.ts';

/** Longer than the peer's own timeout for probing a node. */
const PROBE_TIMEOUT_MS = 90_000;

const MARKS = { passed: 'ok   ', failed: 'fault', warning: 'note ', skipped: 'skip ' } as const;

/**
 * Without `node`, the peer chooses up to ten nodes. The peers remove their probe pods even if this command is
 * interrupted.
 */
export async function requestProbe(
  client: Client,
  node: string | undefined,
  interrupted: AbortSignal,
): Promise<Probe> {
  const request = client.api.probes.create({ spec: { node } }, { timeoutMs: PROBE_TIMEOUT_MS });
  const interruption = once(interrupted, 'abort').then(() => {
    throw refused('Interrupted. The peers finish the probe and remove its pods.');
  });
  return Promise.race([request, interruption]).catch((error: unknown) => {
    if (!isNotFound(error)) throw error;
    throw refused(
      'The Skein version of this peer does not support the probe: upgrade it, or use an upgraded peer with --peer NAME.',
    );
  });
}

export function probeText({ status: { passed, nodes, omitted } }: Probe): string {
  const lines = nodes.flatMap(({ name, steps }) =>
    steps.map(
      ({ outcome, message, remedy }) =>
        `${MARKS[outcome]}  ${name}: ${message}${remedy === undefined ? '' : ` -> ${remedy}`}\n`,
    ),
  );
  const more = omitted === 0 ? '' : `; ${omitted} more can be probed with --node NAME`;
  const probed = nodes.filter(({ steps }) => steps[0]?.outcome !== 'skipped');
  if (probed.length === 0) return `${lines.join('')}no node was probed\n`;
  const subject = probed.length === 1 ? probed[0]!.name : `${probed.length} nodes`;
  return `${lines.join('')}probe of ${subject}: ${passed ? 'passed' : 'failed'}${more}\n`;
}
