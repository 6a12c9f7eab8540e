// Adds machines over SSH: checks all that it can, runs the steps of add-steps.ts, and signs this computer in.

import { assertAdministrator } from '../client/access-review.ts';
import type { Session } from '../client/session.ts';
import { asFailure, CommandFailure, refused } from '../shell/failure.ts';
import type { Terminal } from '../shell/terminal.ts';
import { signInAt } from './add-login.ts';
import {
  checkFreePorts,
  checkNames,
  checkVersion,
  nameOf,
  peerPortsOf,
  staleAddressNote,
} from './add-plan.ts';
import {
  prepareMachines,
  restartMembers,
  startPeers,
  type Addition,
  type FlagRequest,
} from './add-steps.ts';
import { findTarget, peerAddresses } from './add-target.ts';
import { currentCluster, type ClusterChoice } from './current-cluster.ts';
import { inspect, OWN_SKEIN, type Inspected } from './inspection.ts';
import { removeUpload } from './release-transfer.ts';
import { createInstaller, type Installer } from './installer.ts';
import { inspectAll } from './machine-list.ts';
import { checkPorts, type PortCheck } from './port-check.ts';
import { isOpenable } from './port-findings.ts';
import { portNotes, refuseIfClosed, runPreflight, type Preflight } from './preflight.ts';
import { readArchives, releaseFinder } from './releases.ts';
import { checkRestoration, finishRestoration, type Restoration } from './restoring.ts';
import { sshSponsor } from './sponsor.ts';
import { quote, type Connections } from './ssh.ts';
import { awaitFounder } from './zone-founding.ts';

export interface AdditionOptions extends ClusterChoice, FlagRequest {
  readonly destinations: readonly string[];
  readonly connections: Connections;
  /** Created if it is new. Default: the zone of the current cluster. */
  readonly zone: string | undefined;
  /** `letsencrypt`, or the URL of an ACME directory. */
  readonly acme: string | undefined;
  readonly archives: readonly string[];
  readonly checksPorts: boolean;
  /** Present if the new cluster is a lost one. */
  readonly restoration?: Restoration | undefined;
  /** Gets the failure to sign in, after which the remaining steps still run. */
  readonly report: (error: unknown) => void;
}

type Plan = Omit<Addition, 'installer' | 'opensFirewalls'> & {
  readonly machines: readonly Inspected[];
};

const destinationsOf = (machines: readonly Inspected[]): string =>
  machines.map(({ remote }) => remote.destination).join(', ');

/** Replaces a login that knows no running peer, or has ended. New flags come first, as they may be the new addresses. */
async function signInThroughMember(
  terminal: Terminal,
  options: AdditionOptions,
  machines: readonly Inspected[],
  failure: CommandFailure,
): Promise<Session> {
  const members = machines.filter(({ peer }) => peer !== undefined);
  if (members[0] === undefined) throw failure;
  if (options.reconfigures) {
    const installer = createInstaller(terminal, members);
    for (const member of members) installer.setOutcome(member, 'has these flags already');
    await restartMembers({ ...options, terminal, installer, members }).finally(installer.end);
  }
  await signInAt(terminal, members[0], options).catch((error: unknown) => {
    const { exitCode, message } = asFailure(error);
    throw new CommandFailure(
      exitCode,
      [message, ...members.flatMap((one) => staleAddressNote(one) ?? [])].join('\n'),
    );
  });
  return options.openCluster();
}

/** Finds the cluster, and inspects the machines. */
async function survey(
  terminal: Terminal,
  options: AdditionOptions,
): Promise<{
  readonly session: Session | undefined;
  readonly machines: readonly Inspected[];
  readonly restoration: Restoration | undefined;
}> {
  const { destinations, connections } = options;
  const known = await currentCluster(terminal, options);
  const working = known instanceof CommandFailure ? undefined : known;
  // The login of a lost cluster is replaced once that runs again.
  const failure =
    known instanceof CommandFailure && options.restoration === undefined ? known : undefined;
  if (working !== undefined) await assertAdministrator(working.client, 'add machines');
  const inspected = await inspectAll(destinations, connections, terminal).catch(
    (error: unknown) => {
      throw failure ?? error;
    },
  );
  const restoration =
    options.restoration && (await checkRestoration(options.restoration, inspected, working));
  const session =
    failure === undefined
      ? working
      : await signInThroughMember(terminal, options, inspected, failure);
  if (session === undefined) return { session, machines: inspected, restoration };
  const isChanged = failure !== undefined && options.reconfigures;
  const machines = isChanged
    ? await Promise.all(inspected.map(({ remote }) => inspect(remote)))
    : inspected;
  const context = { client: session.client, terminal };
  return {
    session,
    restoration,
    machines: await Promise.all(machines.map((machine) => awaitFounder(context, machine))),
  };
}

/** Throws for names, versions and ports that would make a later step fail. */
async function planAddition(terminal: Terminal, options: AdditionOptions): Promise<Plan> {
  const { zone, archives, passed, reconfigures } = options;
  const findRelease = releaseFinder(await readArchives(archives, terminal), terminal);
  const { session, machines, restoration } = await survey(terminal, options);
  const target = await findTarget(session, zone, machines);
  const peers = (await target.sponsor?.members()) ?? [];
  const ids = new Map(peers.map(({ metadata, spec }) => [metadata.name, spec.peerId]));
  if (passed.text('name') === undefined) checkNames(machines, ids);
  checkFreePorts(machines, passed);
  const members = machines.filter(({ peer }) =>
    peers.some(({ spec }) => spec.peerId === peer?.peer),
  );
  const stranger = machines.find(
    (machine) => machine.peer !== undefined && !members.includes(machine),
  );
  if (reconfigures && stranger !== undefined)
    throw refused(
      `${stranger.remote.destination} runs a peer of another zone or cluster. If that is your zone ${stranger.peer?.zone}, name it with --zone.`,
    );
  // A peer that does not respond may have a cluster, beside which no second one is created.
  const newcomers = machines
    .filter((machine) => !members.includes(machine))
    .toSorted((a, b) => Number(b.hasService) - Number(a.hasService));
  const isReturning = (machine: Inspected): boolean =>
    machine.hasService && machine.peer === undefined && ids.has(nameOf(machine));
  const [release] = await Promise.all(
    newcomers.map(({ architecture }) => findRelease(architecture)),
  );
  if (release !== undefined && archives.length === 0)
    checkVersion(
      release.version,
      peers.flatMap(({ status }) => status.version ?? []),
    );
  return {
    terminal,
    session,
    zone,
    target,
    machines,
    members,
    newcomers,
    isReturning,
    findRelease,
    passed,
    reconfigures,
    restoration,
  };
}

async function portCheckOf({
  machines,
  members,
  newcomers,
  target,
  session,
  passed,
}: Plan): Promise<PortCheck> {
  const founder = target.sponsor === undefined ? newcomers[0] : undefined;
  const running = target.sponsor ?? target.federation?.sponsor;
  return {
    machines,
    portsOf: (machine) => peerPortsOf(machine, passed),
    founder,
    joining: {
      machines: founder === undefined ? newcomers : [founder],
      peers: running === undefined ? [] : await peerAddresses(running),
    },
    entry: session === undefined ? (founder ?? members[0]) : undefined,
  };
}

/** Resolves with the machine that has created the zone, if one has. */
async function changeMachines(
  plan: Plan,
  { connections, checksPorts }: AdditionOptions,
  installer: Installer,
): Promise<Inspected | undefined> {
  const { terminal, newcomers } = plan;
  const check = await portCheckOf(plan);
  const opensFirewalls = plan.passed.isSet('open-firewall') === true;
  let found: Preflight = checksPorts
    ? await runPreflight(terminal, check, { connections, opensFirewalls })
    : { closed: [], commonAddresses: () => [], opensFirewalls };
  const addition = { ...plan, installer, opensFirewalls: found.opensFirewalls };
  try {
    await prepareMachines(addition);
    if (found.opensFirewalls && found.closed.some(isOpenable)) {
      found = { ...found, ...(await checkPorts(check, connections)) };
      refuseIfClosed(check, found.closed, 'No peer was started, because ports are still closed.');
    }
    const founder = await startPeers(addition, found.commonAddresses);
    await restartMembers(addition);
    return founder;
  } finally {
    await Promise.all(newcomers.map(removeUpload));
    installer.end();
    if (!found.closed.some(({ isNeeded }) => isNeeded))
      for (const line of portNotes(check, found.closed)) terminal.err(`${line}\n`);
  }
}

/** Resolves with whether it has worked. */
async function signIn(
  terminal: Terminal,
  entry: Inspected,
  options: AdditionOptions,
): Promise<boolean> {
  try {
    await signInAt(terminal, entry, options);
    return true;
  } catch (error) {
    const { exitCode, message } = asFailure(error);
    const remedy =
      staleAddressNote(entry) ?? 'Open the port 6443 for it, and run this command again.';
    options.report(
      new CommandFailure(
        exitCode,
        `The cluster runs, but this computer is not signed in: ${message}\n${remedy}`,
      ),
    );
    return false;
  }
}

export async function addMachines(terminal: Terminal, options: AdditionOptions): Promise<void> {
  const { acme, restoration } = options;
  const plan = await planAddition(terminal, options);
  const { session, target, machines, members, newcomers } = plan;
  const installer = createInstaller(terminal, machines);
  const founder = await changeMachines(plan, options, installer);
  const sponsor = target.sponsor ?? (founder && sshSponsor(founder.remote));
  const missing = newcomers.filter(
    (machine) => sponsor === undefined || installer.hasFailed(machine),
  );
  const entry = founder ?? members[0] ?? newcomers.find((machine) => !missing.includes(machine));
  const isSignedIn =
    session !== undefined || (entry !== undefined && (await signIn(terminal, entry, options)));
  await session?.updateLogin();
  if (acme !== undefined)
    await entry?.remote.run(
      `${OWN_SKEIN} annotate --overwrite ingressclass skein ${quote(`acme.skein.dev/server=${acme}`)} acme.skein.dev/terms=agreed`,
    );
  const again = 'Fix the cause, and run this command again.';
  if (missing.length > 0) throw refused(`Not added: ${destinationsOf(missing)}. ${again}`);
  if (!isSignedIn || sponsor === undefined) return;
  const names = (await sponsor.members()).map(({ metadata }) => metadata.name);
  terminal.out(
    `The zone has the machines ${names.toSorted((a, b) => a.localeCompare(b)).join(', ')}.\n`,
  );
  if (restoration !== undefined)
    await finishRestoration(
      { client: (await options.openCluster()).client, terminal },
      restoration,
    );
  const unfinished = machines.filter((machine) => {
    const { hasFault = false, missingPackages = [] } = installer.reportOf(machine) ?? {};
    // Certificates were asked for, and only the proxy can serve them.
    const lacksProxy = acme !== undefined && missingPackages.includes('haproxy');
    return installer.hasFailed(machine) || hasFault || lacksProxy;
  });
  if (unfinished.length > 0) throw refused(`Not finished: ${destinationsOf(unfinished)}. ${again}`);
}
