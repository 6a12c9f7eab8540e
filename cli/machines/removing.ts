// Removes machines over SSH, one after the other: drain with their volumes, leave, purge.

import { assertAdministrator } from '../client/access-review.ts';
import type { Client } from '../client/client.ts';
import { confirm } from '../shell/confirmation.ts';
import { asFailure, CommandFailure, refused } from '../shell/failure.ts';
import { volumeReports } from '../storage/volume-reports.ts';
import { OWN_SKEIN, type Inspected } from './inspection.ts';
import { inspectAll, progressPrinter } from './machine-list.ts';
import { apiSponsor } from './sponsor.ts';
import type { Connections } from './ssh.ts';
import { DRAIN_TIMEOUT_SECONDS, drainNodes } from './draining.ts';
import type { Session } from '../client/session.ts';
import type { Terminal } from '../shell/terminal.ts';

/** The service stays stopped with this exit code once its peer has left. */
const HAS_LEFT = `test "$(systemctl show --property=ExecMainStatus --value skein)" != 78 || echo left`;

export interface RemovalOptions {
  readonly destinations: readonly string[];
  readonly connections: Connections;
  /** Also deletes pods without a controller. */
  readonly force: boolean;
  readonly isConfirmed: boolean;
}

/** Only a member of this zone is drained, and only a machine whose peer has left is purged without that. */
async function checkRemovable(machine: Inspected, memberIds: readonly string[]): Promise<void> {
  const { remote, peer, hasService } = machine;
  if (peer !== undefined && !memberIds.includes(peer.peer))
    throw refused(
      `${remote.destination} is the peer ${peer.name} of zone ${peer.zone}, which is not in the current zone. Choose its cluster with --context or --zone.`,
    );
  if (peer === undefined && hasService && !/^left$/m.test(await remote.run(HAS_LEFT)))
    throw refused(
      `The peer on ${remote.destination} does not respond, so its pods and volumes cannot be moved. Start it, or give them up with \`skein peers remove NAME\` and \`skein uninstall --purge\` there.`,
    );
}

/** A move leaves a claim for the old volume. After the purge, it would look like a copy of the data. */
async function deleteOldClaims(client: Client, node: string): Promise<void> {
  for (const { metadata, status } of await volumeReports(client, '')) {
    if (status.oldVolumeOf === undefined || status.machines.join() !== node) continue;
    await client.api.persistentVolumeClaims(metadata.namespace).delete(metadata.name);
  }
}

async function removeMachine(
  session: Session,
  terminal: Terminal,
  machine: Inspected,
  { force }: RemovalOptions,
): Promise<void> {
  const { remote, peer, hasService } = machine;
  const progress = progressPrinter(machine, terminal);
  if (!hasService) return progress('has no Skein service');
  if (peer !== undefined) {
    const isWitness = peer.witnesses?.includes(peer.name) === true;
    if (!isWitness) {
      await drainNodes(session, terminal, {
        nodes: [peer.name],
        timeoutMs: DRAIN_TIMEOUT_SECONDS * 1_000,
        force,
        ignoresDaemonSets: true,
        deletesEmptyDirs: true,
        movesVolumes: true,
      });
    }
    await deleteOldClaims(session.client, peer.name);
    await remote.run(`${OWN_SKEIN} leave`, { onLine: progress });
  }
  await remote.run('skein uninstall --purge --yes', { onLine: progress });
  terminal.out(`${remote.destination} removed\n`);
  await session.updateLogin();
}

export async function removeMachines(
  session: Session,
  terminal: Terminal,
  options: RemovalOptions,
): Promise<void> {
  const { client } = session;
  const { destinations, connections, isConfirmed } = options;
  await assertAdministrator(client, 'remove machines');
  const memberIds = (await apiSponsor(client).members()).map(({ spec }) => spec.peerId);
  const machines = await inspectAll(destinations, connections, terminal).catch((error: unknown) => {
    const { exitCode, message } = asFailure(error);
    throw new CommandFailure(
      exitCode,
      `${message}\nFor a machine that is gone, run \`skein peers remove NAME\`.`,
    );
  });
  for (const machine of machines) await checkRemovable(machine, memberIds);
  if (memberIds.every((id) => machines.some(({ peer }) => peer?.peer === id)))
    throw refused(
      'No machine of the zone would be left. To delete the zone with its data, run `skein uninstall --purge` on each.',
    );
  const question = `This moves the pods and volumes of ${destinations.join(', ')} to other machines, and then deletes all that Skein has there, also the contents of emptyDir volumes`;
  if (!isConfirmed) {
    if (!terminal.isInteractive) throw refused(`${question}: add --yes to confirm that.`);
    await confirm(terminal, `${question}.\nType yes to continue: `);
  }
  for (const machine of machines) await removeMachine(session, terminal, machine, options);
}
