// Removes machines: the zone drains them with their volumes and lets them leave, and they are purged over SSH.

import type { PeerObject } from '../../actors/index.ts';
import { assertAdministrator } from '../client/access-review.ts';
import { confirm } from '../shell/confirmation.ts';
import { asFailure, CommandFailure, refused } from '../shell/failure.ts';
import type { Inspected } from './inspection.ts';
import { inspectAll, progressPrinter } from './machine-list.ts';
import { apiSponsor } from './sponsor.ts';
import type { Connections } from './ssh.ts';
import { DRAIN_TIMEOUT_SECONDS } from './draining.ts';
import { runMaintenance } from './maintenance/following.ts';
import { drainLines } from './maintenance/maintenance-text.ts';
import type { OperationContext, Session } from '../client/session.ts';
import { waitFor } from '../client/waiting.ts';
import type { Terminal } from '../shell/terminal.ts';

/** The service stays stopped with this exit code once its peer has left. */
const HAS_LEFT = `test "$(systemctl show --property=ExecMainStatus --value skein)" != 78 || echo left`;

const EXIT_TIMEOUT_MS = 15_000;

export interface RemovalOptions {
  readonly destinations: readonly string[];
  readonly connections: Connections;
  /** Also deletes pods without a controller. */
  readonly force: boolean;
  readonly isConfirmed: boolean;
}

const hasLeft = async ({ remote }: Inspected): Promise<boolean> =>
  /^left$/m.test(await remote.run(HAS_LEFT));

/** A peer that has just left this zone responds for a moment longer. Resolves with the machine as it is after that. */
async function afterLeaving(
  { client, terminal }: OperationContext,
  machine: Inspected,
  memberIds: readonly string[],
): Promise<Inspected> {
  const { peer } = machine;
  if (peer === undefined || memberIds.includes(peer.peer)) return machine;
  if (peer.zone !== (await client.api.peerStatuses.get('self')).status.zone) return machine;
  const isGone = await waitFor(client, terminal.interrupted, () => hasLeft(machine), {
    until: Boolean,
    timeoutMs: EXIT_TIMEOUT_MS,
  });
  return isGone ? { ...machine, peer: undefined } : machine;
}

/** Only a member of this zone is drained, and only a machine whose peer has left is purged without that. */
async function checkRemovable(machine: Inspected, members: readonly PeerObject[]): Promise<void> {
  const { remote, peer, hasService, hostname } = machine;
  const former = members.find(
    ({ metadata, status }) => metadata.name === hostname.toLowerCase() && status.state !== 'alive',
  );
  if (!hasService && former !== undefined)
    throw refused(
      `${remote.destination} has no Skein service, but the peer ${former.metadata.name} is still a member. If the machine was reinstalled, give that peer up: skein peers remove ${former.metadata.name}`,
    );
  if (peer !== undefined && !members.some(({ spec }) => spec.peerId === peer.peer))
    throw refused(
      `${remote.destination} is the peer ${peer.name} of zone ${peer.zone}, which is not in the current zone. Choose its cluster with --context or --zone.`,
    );
  if (peer === undefined && hasService && !(await hasLeft(machine)))
    throw refused(
      `The peer on ${remote.destination} does not respond, so its pods and volumes cannot be moved. Start it, or give them up with \`skein peers remove NAME\` and \`skein uninstall --purge\` there.`,
    );
}

async function purge(terminal: Terminal, machine: Inspected): Promise<void> {
  await machine.remote.run('skein uninstall --purge --yes', {
    onLine: progressPrinter(machine, terminal),
  });
  terminal.out(`${machine.remote.destination} removed\n`);
}

/** Drains all members first, so that nothing moves to one of them. Each that has left is purged, whatever happens to the next. */
async function removeMembers(
  session: Session,
  terminal: Terminal,
  members: readonly Inspected[],
  force: boolean,
): Promise<void> {
  const nameOf = ({ peer }: Inspected): string => peer?.name ?? '';
  const named = (name: string): Inspected | undefined =>
    members.find((machine) => nameOf(machine) === name);
  await runMaintenance(
    { client: session.client, terminal },
    {
      spec: {
        type: 'leave',
        machines: members.map(nameOf),
        timeoutSeconds: DRAIN_TIMEOUT_SECONDS,
        force,
        ignoresDaemonSets: true,
        deletesEmptyDirs: true,
        movesVolumes: true,
        deletesOldVolumes: true,
      },
      lines: drainLines,
      confirmLeave: async (name) => {
        const machine = named(name);
        return machine !== undefined && hasLeft(machine).catch(() => false);
      },
      onEnd: async ({ machines }, { finished }) => {
        if (finished === 0) return;
        await session.updateLogin();
        if (terminal.interrupted.aborted) return;
        for (const machine of machines.slice(0, finished).flatMap((name) => named(name) ?? []))
          await purge(terminal, machine);
      },
    },
  );
  terminal.interrupted.throwIfAborted();
}

export async function removeMachines(
  session: Session,
  terminal: Terminal,
  options: RemovalOptions,
): Promise<void> {
  const { client } = session;
  const { destinations, connections, isConfirmed } = options;
  await assertAdministrator(client, 'remove machines');
  const members = await apiSponsor(client).members();
  const memberIds = members.map(({ spec }) => spec.peerId);
  const inspected = await inspectAll(destinations, connections, terminal).catch(
    (error: unknown) => {
      const { exitCode, message } = asFailure(error);
      throw new CommandFailure(
        exitCode,
        `${message}\nFor a machine that is gone, run \`skein peers remove NAME\`.`,
      );
    },
  );
  const machines = await Promise.all(
    inspected.map((machine) => afterLeaving({ client, terminal }, machine, memberIds)),
  );
  for (const machine of machines) await checkRemovable(machine, members);
  if (memberIds.every((id) => machines.some(({ peer }) => peer?.peer === id)))
    throw refused(
      'No machine of the zone would be left. To delete the zone with its data, run `skein uninstall --purge` on each.',
    );
  const question = `This moves the pods and volumes of ${destinations.join(', ')} to other machines, and then deletes all that Skein has there, also the contents of emptyDir volumes`;
  if (!isConfirmed) {
    if (!terminal.isInteractive) throw refused(`${question}: add --yes to confirm that.`);
    await confirm(terminal, `${question}.\nType yes to continue: `);
  }
  for (const machine of machines.filter(({ peer }) => peer === undefined)) {
    if (machine.hasService) await purge(terminal, machine);
    else progressPrinter(machine, terminal)('has no Skein service');
  }
  const running = machines.filter(({ peer }) => peer !== undefined);
  if (running.length > 0) await removeMembers(session, terminal, running, options.force);
}
