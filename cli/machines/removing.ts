// Removes machines over SSH, one after the other: drain with their volumes, leave, purge.

import { assertAdministrator } from '../client/access-review.ts';
import type { Client } from '../client/client.ts';
import { drainCommand } from './commands/drain.ts';
import { parseArguments } from '../shell/arguments.ts';
import type { Invocation } from '../shell/command.ts';
import { confirm } from '../shell/confirmation.ts';
import { asFailure, CommandFailure, refused } from '../shell/failure.ts';
import { volumeReports } from '../storage/volume-reports.ts';
import { OWN_SKEIN, type Inspected } from './inspection.ts';
import { inspectAll, progressOf } from './machine-list.ts';
import { apiSponsor, peerIdOf } from './sponsor.ts';
import type { Connections } from './ssh.ts';

/** The service stays stopped with this exit code once its peer has left. */
const HAS_LEFT = `test "$(systemctl show --property=ExecMainStatus --value skein)" != 78 || echo left`;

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
    await client.json({
      method: 'DELETE',
      path: `/api/v1/namespaces/${metadata.namespace}/persistentvolumeclaims/${metadata.name}`,
    });
  }
}

async function remove(invocation: Invocation, machine: Inspected): Promise<void> {
  const { args, terminal, session } = invocation;
  const { remote, peer, hasService } = machine;
  const progress = progressOf(machine, terminal);
  if (!hasService) return progress('has no Skein service');
  if (peer !== undefined) {
    const flags = [
      '--move-volumes',
      '--ignore-daemonsets',
      '--delete-emptydir-data',
      ...(args.isSet('force') === true ? ['--force'] : []),
    ];
    if (peer.witnesses?.includes(peer.name) !== true)
      await drainCommand.run({
        ...invocation,
        command: drainCommand,
        args: parseArguments(drainCommand, [peer.name, ...flags]),
      });
    await deleteOldClaims((await session()).client, peer.name);
    await remote.run(`${OWN_SKEIN} leave`, { onLine: progress });
  }
  await remote.run('skein uninstall --purge --yes', { onLine: progress });
  terminal.out(`${remote.destination} removed\n`);
}

export async function removeMachines(
  invocation: Invocation,
  connections: Connections,
): Promise<void> {
  const { args, terminal, session } = invocation;
  const { client } = await session();
  await assertAdministrator(client, 'remove machines');
  const memberIds = (await apiSponsor(client).members()).map(peerIdOf);
  const machines = await inspectAll(args.positionals, connections, terminal).catch(
    (error: unknown) => {
      const { exitCode, message } = asFailure(error);
      throw new CommandFailure(
        exitCode,
        `${message}\nFor a machine that is gone, run \`skein peers remove NAME\`.`,
      );
    },
  );
  for (const machine of machines) await checkRemovable(machine, memberIds);
  if (memberIds.every((id) => machines.some(({ peer }) => peer?.peer === id)))
    throw refused(
      'No machine of the zone would be left. To delete the zone with its data, run `skein uninstall --purge` on each.',
    );
  const question = `This moves the pods and volumes of ${args.positionals.join(', ')} to other machines, and then deletes all that Skein has there, also the contents of emptyDir volumes`;
  if (args.isSet('yes') !== true) {
    if (!terminal.isInteractive) throw refused(`${question}: add --yes to confirm that.`);
    await confirm(terminal, `${question}.\nType yes to continue: `);
  }
  for (const machine of machines) await remove(invocation, machine);
}
