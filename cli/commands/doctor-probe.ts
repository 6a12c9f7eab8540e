// `skein doctor --probe`: asks a peer to run real pods on nodes, and formats what they found.

import type { Client } from '../client.ts';
import { isNotFound, refused } from '../failure.ts';

interface ProbeStep {
  readonly outcome: 'passed' | 'failed' | 'warning' | 'skipped';
  readonly message: string;
  readonly remedy?: string;
}

/** An object of kind Probe in skein.dev/v1. */
export interface Probe {
  readonly status: {
    readonly passed: boolean;
    readonly nodes: readonly { readonly name: string; readonly steps: readonly ProbeStep[] }[];
    /** The nodes beyond the limit of one probe. */
    readonly omitted: number;
  };
}

/** The peer gives up on a node before this. */
const PROBE_TIMEOUT_MS = 90_000;

const MARKS = { passed: 'ok   ', failed: 'fault', warning: 'note ', skipped: 'skip ' } as const;

/** Without `node`, the peer chooses up to ten. The peers remove their pods even if this request is aborted. */
export const requestProbe = (client: Client, node: string | undefined): Promise<Probe> =>
  client
    .json<Probe>({
      method: 'POST',
      path: '/apis/skein.dev/v1/probes',
      body: { apiVersion: 'skein.dev/v1', kind: 'Probe', spec: { node } },
      timeoutMs: PROBE_TIMEOUT_MS,
    })
    .catch((error: unknown) => {
      if (!isNotFound(error)) throw error;
      throw refused(
        'This peer runs a version of Skein without the probe: upgrade it, or ask an upgraded one with --peer NAME.',
      );
    });

export function probeText({ status: { passed, nodes, omitted } }: Probe): string {
  const lines = nodes.flatMap(({ name, steps }) =>
    steps.map(
      ({ outcome, message, remedy }) =>
        `${MARKS[outcome]}  ${name}: ${message}${remedy === undefined ? '' : ` -> ${remedy}`}\n`,
    ),
  );
  const more = omitted === 0 ? '' : `; ${omitted} more can be probed with --node NAME`;
  const subject = nodes.length === 1 ? nodes[0]!.name : `${nodes.length} nodes`;
  return `${lines.join('')}probe of ${subject}: ${passed ? 'passed' : 'failed'}${more}\n`;
}
