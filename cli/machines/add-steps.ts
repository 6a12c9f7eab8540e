// The steps of `skein machines add` that change machines. Each starts from what the machines report, so a second run
// finishes what is left.
//
//   each: packages, firewall --> the first creates a zone, if there is none --> the others join --> members restart

import type { Session } from '../client/session.ts';
import { refused } from '../shell/failure.ts';
import type { Arguments } from '../shell/flags.ts';
import type { Terminal } from '../shell/terminal.ts';
import { addressFlags, nameOf, peerPortsOf, staleAddressNote } from './add-plan.ts';
import { joinAddress, type Target } from './add-target.ts';
import type { Inspected } from './inspection.ts';
import type { Installer } from './installer.ts';
import type { Release } from './releases.ts';
import { awaitRestartTurn } from './restart-turn.ts';
import { restoreOn, type Restoration } from './restoring.ts';
import { flagChanges } from './service/service-flags.ts';
import { sshSponsor, type Sponsor } from './sponsor.ts';
import { finishFounding, markFounder, unmarkFounder } from './zone-founding.ts';

export interface FlagRequest {
  /** For `skein install` on each machine. */
  readonly passed: Arguments;
  /** Whether members get them too. */
  readonly reconfigures: boolean;
}

export interface Addition extends FlagRequest {
  readonly terminal: Terminal;
  readonly installer: Installer;
  readonly session: Session | undefined;
  readonly zone: string | undefined;
  readonly target: Target;
  /** The machines whose peers run in the zone. */
  readonly members: readonly Inspected[];
  /** The others. If there is no zone yet, the first one creates it. */
  readonly newcomers: readonly Inspected[];
  /** Whether a newcomer is a member whose peer does not respond. */
  readonly isReturning: (machine: Inspected) => boolean;
  readonly findRelease: (architecture: string) => Promise<Release>;
  readonly opensFirewalls: boolean;
  readonly restoration: Restoration | undefined;
}

const firewallFlags = ({ opensFirewalls }: Addition): readonly string[] =>
  opensFirewalls ? ['--open-firewall'] : [];

const changesFor = (
  { passed, reconfigures }: FlagRequest,
  { unit }: Inspected,
): readonly string[] => (reconfigures ? flagChanges(unit, passed) : []);

/** `reached` are the addresses of a founder that everybody reaches. */
function newcomerFlags(
  addition: Addition,
  machine: Inspected,
  reached?: readonly string[],
): readonly string[] {
  const { passed, isReturning } = addition;
  return [
    ...(isReturning(machine)
      ? changesFor(addition, machine)
      : [...addressFlags(machine, passed, reached), ...flagChanges(machine.unit, passed)]),
    ...firewallFlags(addition),
    ...(passed.isSet('yes') === true ? ['--yes'] : []),
  ];
}

function noteKeptFlags({ installer, passed, reconfigures }: Addition, machine: Inspected): void {
  const changes = flagChanges(machine.unit, passed);
  if (!reconfigures && changes.length > 0)
    installer.note(
      machine,
      `A member keeps its flags. To give it ${changes.join(' ')}, add --reconfigure.`,
    );
  const stale = passed.isSet('public-ip') === undefined ? staleAddressNote(machine) : undefined;
  if (stale !== undefined) installer.note(machine, stale);
}

/** Installs packages and opens firewalls, and starts or stops no peer. On a member it also checks the new flags. */
export async function prepareMachines(addition: Addition): Promise<void> {
  const { installer, members, newcomers, findRelease, isReturning, passed } = addition;
  for (const [architecture, machines] of Map.groupBy(newcomers, (one) => one.architecture))
    await installer.share(
      machines,
      await findRelease(architecture),
      (one) => peerPortsOf(one, passed).mesh,
    );
  await installer.each([...members, ...newcomers], async (machine) => {
    const isMember = members.includes(machine);
    if (isMember || isReturning(machine)) noteKeptFlags(addition, machine);
    if (isMember) {
      installer.setOutcome(machine, `is the peer ${nameOf(machine)} already`);
      installer.show(machine, 'checking the installation');
      return installer.install(machine, [
        '--prepare',
        ...changesFor(addition, machine),
        ...firewallFlags(addition),
      ]);
    }
    await installer.send(machine, await findRelease(machine.architecture));
    if (!machine.hasService)
      await installer.install(machine, ['--prepare', ...newcomerFlags(addition, machine)]);
  });
}

async function startPeer(
  { installer }: Addition,
  machine: Inspected,
  flags: readonly string[],
  input?: string,
): Promise<void> {
  installer.show(machine, 'starting the peer');
  await installer.install(machine, flags, input);
  installer.setOutcome(machine, 'is installed');
}

async function join(
  addition: Addition,
  machine: Inspected,
  { sponsor, newZone }: { readonly sponsor: Sponsor; readonly newZone?: string | undefined },
): Promise<void> {
  // An earlier attempt has failed to create a zone there.
  if (newZone === undefined && machine.foundedFrom !== undefined) await unmarkFounder(machine);
  const flags = [
    await joinAddress(machine, sponsor),
    '--token=-',
    ...newcomerFlags(addition, machine),
  ];
  await startPeer(addition, machine, flags, await sponsor.createToken(newZone));
}

async function found(
  addition: Addition,
  founder: Inspected,
  reached: readonly string[],
): Promise<void> {
  const {
    restoration,
    zone,
    target: { federation },
  } = addition;
  const start = (flags: readonly string[], input?: string): Promise<void> =>
    startPeer(addition, founder, [...flags, ...newcomerFlags(addition, founder, reached)], input);
  if (restoration !== undefined) return restoreOn(founder, restoration, start);
  if (federation === undefined) return start(zone === undefined ? [] : [`--zone=${zone}`]);
  await markFounder(founder, federation.zone);
  await join(addition, founder, { sponsor: federation.sponsor, newZone: zone });
}

/** Resolves with the machine that has created the zone, if one has. */
export async function startPeers(
  addition: Addition,
  reachedAt: (machine: Inspected) => readonly string[],
): Promise<Inspected | undefined> {
  const { terminal, installer, session, zone, target, members, newcomers } = addition;
  const { federation } = target;
  const [founder] = await installer.each(
    target.sponsor === undefined ? newcomers.slice(0, 1) : [],
    (machine) => found(addition, machine, reachedAt(machine)),
  );
  const unfinished = [
    ...(founder !== undefined && federation !== undefined ? [founder] : []),
    ...members.filter(({ foundedFrom }) => foundedFrom !== undefined),
  ];
  for (const machine of unfinished)
    await finishFounding(machine, {
      zone: zone ?? machine.peer?.zone ?? '',
      from: federation?.zone ?? machine.foundedFrom ?? '',
      session,
      terminal,
      note: (sentence) => installer.note(machine, sentence),
    });
  const sponsor = target.sponsor ?? (founder && sshSponsor(founder.remote));
  if (sponsor === undefined) return undefined;
  const others = newcomers.filter((machine) => machine !== founder);
  await installer.each(others, (machine) => join(addition, machine, { sponsor }));
  // A probe also fails while another machine is only half installed.
  await installer.each(
    [...members, ...newcomers].filter((machine) => installer.reportOf(machine)?.hasFault === true),
    (machine) => installer.install(machine, ['--prepare', ...firewallFlags(addition)]),
  );
  return founder;
}

/** Restarts the peers that get new flags or an engine, one at a time, and stops at the first that fails. */
export async function restartMembers(
  request: FlagRequest & Pick<Addition, 'terminal' | 'installer' | 'members'>,
): Promise<void> {
  const { terminal, installer, members } = request;
  const due = members.filter(
    (machine) =>
      changesFor(request, machine).length > 0 || installer.reportOf(machine)?.needsRestart === true,
  );
  const isLeader = ({ peer }: Inspected): number => Number(peer?.leader === peer?.name);
  for (const machine of due.toSorted((a, b) => isLeader(a) - isLeader(b))) {
    await installer.each([machine], async () => {
      const failed = due.find(installer.hasFailed);
      if (failed !== undefined)
        throw refused(`It is unchanged, because ${nameOf(failed)} has failed.`);
      await awaitRestartTurn(terminal, machine, (text) => installer.showWait(machine, text));
      const changes = changesFor(request, machine);
      installer.show(machine, 'restarting the peer');
      await installer.install(machine, changes);
      installer.setOutcome(
        machine,
        `was restarted${changes.length === 0 ? '' : ` with ${changes.join(' ')}`}`,
      );
    });
  }
}
