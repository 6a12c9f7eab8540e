// Reboots machines in turn, each after its pods have moved.

import { assertAdministrator } from '../client/access-review.ts';
import type { Client } from '../client/client.ts';
import type { OperationContext } from '../client/session.ts';
import { refused } from '../shell/failure.ts';
import { runMaintenance } from './maintenance/following.ts';
import { rebootLines } from './maintenance/maintenance-text.ts';

export interface RebootOptions {
  /** The names of peers; empty for all of the zone. */
  readonly names: readonly string[];
  readonly stepTimeoutMs: number;
}

/** In the order in which they are best rebooted. */
async function chooseMachines(
  { api }: Client,
  names: readonly string[],
): Promise<readonly string[]> {
  const all = (await api.reboots.list({ isOfOwnZone: true })).map(({ metadata }) => metadata.name);
  const unknown = names.find((name) => !all.includes(name));
  if (unknown !== undefined)
    throw refused(
      `There is no peer ${JSON.stringify(unknown)}. Give a name from \`skein peers\`, not a destination of SSH.`,
    );
  return all.filter((name) => names.length === 0 || names.includes(name));
}

export async function rebootMachines(
  context: OperationContext,
  { names, stepTimeoutMs }: RebootOptions,
): Promise<void> {
  const { client, terminal } = context;
  await assertAdministrator(client, 'reboot machines');
  await runMaintenance(context, {
    spec: {
      type: 'reboot',
      machines: await chooseMachines(client, names),
      timeoutSeconds: stepTimeoutMs / 1_000,
    },
    lines: rebootLines,
    onEnd: ({ machines }, { finished, phase, failure, hasCordoned }) => {
      const isUnchanged = hasCordoned !== true && failure?.reason === 'Refused';
      if (phase === 'failed' && !isUnchanged)
        terminal.err(
          `To continue, run: skein machines reboot ${machines.slice(finished).join(' ')}\n`,
        );
    },
  });
}
