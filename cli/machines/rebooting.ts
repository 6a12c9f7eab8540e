// Reboots machines in turn, each after its pods have moved.

import { assertAdministrator } from '../client/access-review.ts';
import type { Client } from '../client/client.ts';
import type { OperationContext } from '../client/session.ts';
import { refused } from '../shell/failure.ts';
import { runMaintenance } from './maintenance/following.ts';
import { rebootLines } from './maintenance/maintenance-text.ts';
import { stoppingText, type MaintenanceSpec, type StoppingSite } from '../../actors/index.ts';
import { reportingHeldRequests } from '../network/held-requests.ts';
import { type Terminal } from '../shell/terminal.ts';
import { agrees, confirm } from '../shell/confirmation.ts';

export interface RebootOptions {
  /** The names of peers; empty for all of the zone. */
  readonly names: readonly string[];
  readonly stepTimeoutMs: number;
  /** Moves the volumes without which a site would stop. */
  readonly movesVolumes: boolean;
  /** Lets sites stop while their machine reboots. */
  readonly stopsSites: boolean;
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

type Consent = Pick<MaintenanceSpec, 'movesVolumes' | 'stopsSites'>;

/** Resolves with the sites that would stop, if the zone has refused the reboot only for these. */
async function tryReboot(
  context: OperationContext,
  spec: MaintenanceSpec,
): Promise<readonly StoppingSite[]> {
  let stopping: readonly StoppingSite[] = [];
  await runMaintenance(context, {
    spec,
    lines: rebootLines,
    onEnd: ({ machines }, status) => {
      const { finished, phase, failure, hasCordoned } = status;
      stopping = status.stopping ?? [];
      const isUnchanged = hasCordoned !== true && failure?.reason === 'Refused';
      const flags = `${spec.movesVolumes ? ' --move-volumes' : ''}${spec.stopsSites ? ' --yes' : ''}`;
      if (phase === 'failed' && !isUnchanged)
        context.terminal.err(
          `To continue, run: skein machines reboot ${machines.slice(finished).join(' ')}${flags}\n`,
        );
    },
  }).catch((error: unknown) => {
    if (stopping.length === 0) throw error;
  });
  return stopping;
}

/** Throws unless the user agrees to something. `mayMove` says whether moving the volumes could help. */
async function askConsent(
  terminal: Terminal,
  sites: readonly StoppingSite[],
  mayMove: boolean,
): Promise<Consent> {
  const facts = stoppingText(sites);
  if (!terminal.isInteractive) {
    const move = mayMove
      ? 'To move their volumes first, while requests wait, add --move-volumes. '
      : '';
    throw refused(`${facts}Nothing was rebooted. ${move}To let them stop, add --yes.`);
  }
  terminal.err(facts);
  if (
    mayMove &&
    (await agrees(terminal, 'To move their volumes first, while requests wait, type yes: '))
  )
    return { movesVolumes: true };
  await confirm(terminal, 'To let them stop, type yes: ');
  return { stopsSites: true };
}

export async function rebootMachines(
  context: OperationContext,
  { names, stepTimeoutMs, movesVolumes, stopsSites }: RebootOptions,
): Promise<void> {
  const { client, terminal } = context;
  await assertAdministrator(client, 'reboot machines');
  const hasOtherMachines = (await client.api.nodes.list({ isOfOwnZone: true })).length > 1;
  let spec: MaintenanceSpec = {
    type: 'reboot',
    machines: await chooseMachines(client, names),
    timeoutSeconds: stepTimeoutMs / 1_000,
  };
  await reportingHeldRequests(
    context,
    '',
    async () => {
      // The first request has no consent, so that the sites are named in any case.
      for (
        let sites = await tryReboot(context, spec);
        sites.length > 0;
        sites = await tryReboot(context, spec)
      ) {
        const mayMove =
          hasOtherMachines &&
          spec.movesVolumes !== true &&
          sites.some(({ hasClaims }) => hasClaims);
        let consent: Consent;
        if (movesVolumes && mayMove) consent = { movesVolumes };
        else if (stopsSites) {
          terminal.err(stoppingText(sites));
          consent = { stopsSites };
        } else consent = await askConsent(terminal, sites, mayMove);
        // Volumes then go to a machine that has had its reboot, and need not move again.
        const hasSites = (machine: string): number =>
          Number(sites.some(({ node }) => node === machine));
        const machines = consent.movesVolumes
          ? spec.machines.toSorted((a, b) => hasSites(a) - hasSites(b))
          : spec.machines;
        spec = { ...spec, ...consent, machines };
      }
    },
    { rebootsMachines: true },
  );
}
