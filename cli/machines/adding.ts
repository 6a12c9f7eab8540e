// Adds machines over SSH. Every step starts from what the machines report, so a second run finishes what is left.
//
//   each: connect, inspect --> send, install packages --> the first creates a zone, if there is none --> the others join

import { lookup } from 'node:dns/promises';
import { existsSync } from 'node:fs';
import { hostname, userInfo } from 'node:os';
import { resolve } from 'node:path';
import { formatHostPort } from '../../mesh/index.ts';
import { mapConcurrently } from '../../runtime/index.ts';
import { assertAdministrator } from '../client/access-review.ts';
import type { Session } from '../client/session.ts';
import { knownZones } from '../client/zones/zone-choice.ts';
import { kubeconfigPaths } from '../client/kubeconfig/kubeconfig.ts';
import { asFailure, CommandFailure, refused } from '../shell/failure.ts';
import { checkNames, checkVersion, isTranslated, joinCandidates, loginNameOf } from './add-plan.ts';
import { OWN_SKEIN, removeUpload, sendRelease, type Inspected } from './inspection.ts';
import { CONCURRENCY, inspectAll, progressPrinter } from './machine-list.ts';
import { checkRestoration, finishRestoration, restoreOn, type Restoration } from './restoring.ts';
import { readArchives, releaseFinder } from './releases.ts';
import { apiSponsor, sshSponsor, type Sponsor } from './sponsor.ts';
import { quote, type Connections } from './ssh.ts';
import {
  awaitFounder,
  finishFounding,
  inviteAdministrator,
  markFounder,
  unmarkFounder,
} from './zone-founding.ts';
import { readLoginFile } from '../client/login/book-file.ts';
import { logIn } from '../access/logging-in.ts';
import type { Terminal } from '../shell/terminal.ts';

/** The lines of `skein install` that only repeat a success, advise root, or hold a token. */
const UNSHOWN = /^(ok |skip |`systemctl status|`skein token create|To add a machine)|--token /;

export interface AdditionOptions {
  readonly destinations: readonly string[];
  readonly connections: Connections;
  /** Created if it is new. Default: the zone of the current cluster. */
  readonly zone: string | undefined;
  /** `letsencrypt`, or the URL of an ACME directory. */
  readonly acme: string | undefined;
  readonly archives: readonly string[];
  /** Passed to `skein install` on each machine. */
  readonly installFlags: readonly string[];
  /** The file that the user has named. If it does not exist, it gets the login of a new cluster. */
  readonly kubeconfig: string | undefined;
  /** Called only if this computer knows a cluster. */
  readonly openCluster: () => Promise<Session>;
  /** Present if the new cluster is a lost one. */
  readonly restoration?: Restoration | undefined;
  /** Gets the failure to sign in, after which the remaining steps still run. */
  readonly report: (error: unknown) => void;
}

/** Where the machines go. */
interface Target {
  /** Undefined if the first machine creates the zone. */
  readonly sponsor: Sponsor | undefined;
  /** A zone with which a new zone is federated. */
  readonly federation?: { readonly zone: string; readonly sponsor: Sponsor };
}

/** Undefined if this computer knows no cluster, or --kubeconfig names a new file. A failure if its login does not work. */
async function currentCluster(
  terminal: Terminal,
  { kubeconfig, openCluster }: AdditionOptions,
): Promise<Session | CommandFailure | undefined> {
  const paths =
    kubeconfig === undefined
      ? kubeconfigPaths(terminal)
      : [resolve(terminal.directory, kubeconfig)];
  const path = paths.find((candidate) => existsSync(candidate));
  if (path === undefined) return undefined;
  try {
    const opened = await openCluster();
    await opened.client.api.peerStatuses.get('self');
    return opened;
  } catch (error) {
    const { exitCode, message } = asFailure(error);
    const isLogin = readLoginFile(path) !== undefined;
    const failure = new CommandFailure(
      exitCode,
      `Machines are added to the cluster of ${path}, which cannot be used: ${message}\n` +
        (isLogin
          ? 'To sign in again, name a running member of that cluster among the machines. '
          : '') +
        'To create another cluster, name a new file for its login with --kubeconfig FILE.',
    );
    if (isLogin) return failure;
    throw failure;
  }
}

/** Replaces a login that knows no running peer, or has ended. A member of another cluster is refused. */
async function signInThroughMember(
  terminal: Terminal,
  options: AdditionOptions,
  machines: readonly Inspected[],
  failure: CommandFailure,
): Promise<Session> {
  const member = machines.find(({ peer }) => peer !== undefined);
  if (member === undefined) throw failure;
  await logIn(terminal, {
    link: await inviteAdministrator(member, ownLoginName()),
    file: options.kubeconfig,
  });
  return options.openCluster();
}

/** A machine of the list that is a member already is preferred, because its root needs no rights in other zones. */
async function findTarget(
  current: Session | undefined,
  zone: string | undefined,
  machines: readonly Inspected[],
): Promise<Target> {
  const member = machines.find(
    ({ peer }) => peer !== undefined && (zone ?? peer.zone) === peer.zone,
  );
  if (current === undefined) return { sponsor: member && sshSponsor(member.remote) };
  const { status } = await current.client.api.peerStatuses.get('self');
  if (zone === undefined) return { sponsor: apiSponsor(current.client) };
  const zones = (await knownZones(current.client)).map(({ metadata }) => metadata.name);
  // While the kubeconfig's own zone is lost, only a client of a named zone writes to another one.
  const sponsor = apiSponsor(zones.length > 1 ? await current.inZone(status.zone) : current.client);
  if (zone === status.zone) return { sponsor };
  if (!zones.includes(zone))
    return { sponsor: undefined, federation: { zone: status.zone, sponsor } };
  return {
    sponsor:
      member === undefined ? apiSponsor(await current.inZone(zone)) : sshSponsor(member.remote),
  };
}

/** The first address of a live member that the machine can connect to. */
async function joinAddress({ remote }: Inspected, sponsor: Sponsor): Promise<string> {
  const alive = (await sponsor.members()).filter(({ status }) => status.state === 'alive');
  const candidates = joinCandidates(alive.flatMap(({ spec }) => spec.addresses));
  for (const { host, port } of candidates) {
    const probe = `timeout 3 bash -c ${quote(`: <> /dev/tcp/${host}/${port}`)} 2> /dev/null && echo open || true`;
    if (/^open$/m.test(await remote.run(probe))) return formatHostPort({ host, port });
  }
  throw refused(
    `It reaches no peer at ${candidates.map(formatHostPort).join(', ') || 'any address'}. Open the ports of docs/guides/cluster.md between the machines; for ufw or firewalld, add \`-- --open-firewall\`.`,
  );
}

async function natFlags(
  { remote: { host, localAddress } }: Inspected,
  given: readonly string[],
): Promise<readonly string[]> {
  if (host === undefined || given.some((flag) => /^--(public-ip|witness)\b/.test(flag))) return [];
  const reachedAt = await lookup(host, { family: localAddress.includes(':') ? 6 : 4 }).catch(
    () => undefined,
  );
  return reachedAt !== undefined && isTranslated(reachedAt.address, localAddress)
    ? [`--public-ip=${reachedAt.address}`]
    : [];
}

const ownLoginName = (): string => loginNameOf(userInfo().username, hostname());

async function signIn(
  terminal: Terminal,
  machine: Inspected,
  file: string | undefined,
): Promise<void> {
  const link = await inviteAdministrator(machine, ownLoginName());
  await logIn(terminal, { link, file }).catch((error: unknown) => {
    const { exitCode, message } = asFailure(error);
    throw new CommandFailure(
      exitCode,
      `The cluster runs, but this computer is not signed in: ${message}\nOpen the port 6443 for it, and run this command again.`,
    );
  });
}

export async function addMachines(terminal: Terminal, options: AdditionOptions): Promise<void> {
  const { destinations, connections, zone, acme, archives, installFlags, restoration } = options;
  const findRelease = releaseFinder(await readArchives(archives, terminal), terminal);
  const known = await currentCluster(terminal, options);
  if (known !== undefined && !(known instanceof CommandFailure))
    await assertAdministrator(known.client, 'add machines');
  const inspected = await inspectAll(destinations, connections, terminal).catch(
    (error: unknown) => {
      throw known instanceof CommandFailure && restoration === undefined ? known : error;
    },
  );
  const working = known instanceof CommandFailure ? undefined : known;
  if (restoration !== undefined) await checkRestoration(restoration, inspected, working);
  // The login of a lost cluster is replaced once that runs again.
  const current =
    known instanceof CommandFailure && restoration === undefined
      ? await signInThroughMember(terminal, options, inspected, known)
      : working;
  const machines = await Promise.all(
    inspected.map(async (machine) =>
      current === undefined ? machine : awaitFounder({ client: current.client, terminal }, machine),
    ),
  );
  const target = await findTarget(current, zone, machines);
  const members = (await target.sponsor?.members()) ?? [];
  if (!installFlags.some((flag) => flag.startsWith('--name')))
    checkNames(
      machines,
      new Map(members.map(({ metadata, spec }) => [metadata.name, spec.peerId])),
    );
  const isMember = ({ peer }: Inspected): boolean =>
    members.some(({ spec }) => spec.peerId === peer?.peer);
  const newcomers = machines.filter((machine) => !isMember(machine));
  const [release] = await Promise.all(
    newcomers.map(({ architecture }) => findRelease(architecture)),
  );
  if (release !== undefined && archives.length === 0)
    checkVersion(
      release.version,
      members.flatMap(({ status }) => status.version ?? []),
    );
  const flagsNote =
    installFlags.length === 0
      ? ''
      : ', and keeps its flags: run `skein install` with new ones there';
  for (const machine of machines.filter(isMember))
    progressPrinter(machine, terminal)(`is the peer ${machine.peer?.name} already${flagsNote}`);

  const programs = new Map<Inspected, string>();
  const shown = new Set<string>();
  const install = async (
    machine: Inspected,
    flags: readonly string[],
    token = '',
  ): Promise<void> => {
    const words = [
      programs.get(machine)!,
      'install',
      ...flags,
      ...(await natFlags(machine, installFlags)),
      ...installFlags,
    ];
    const onLine = (line: string): void => {
      // The preparation and the installation print the same notes.
      const text = `${machine.remote.destination}: ${line}\n`;
      if (!UNSHOWN.test(line) && !shown.has(text)) terminal.err(text);
      shown.add(text);
    };
    const output = await machine.remote.run(words.map(quote).join(' '), { input: token, onLine });
    // The first machine of a zone creates a token for the others, which nobody has seen.
    const [, unused] = /--token (\w+)\./.exec(output) ?? [];
    if (unused !== undefined) await machine.remote.run(`${OWN_SKEIN} token revoke ${unused}`);
  };
  const prepare = async (machine: Inspected): Promise<void> => {
    programs.set(
      machine,
      await sendRelease(
        machine,
        await findRelease(machine.architecture),
        progressPrinter(machine, terminal),
      ),
    );
    if (!machine.hasService) await install(machine, ['--prepare']);
  };
  const join = async (machine: Inspected, sponsor: Sponsor, newZone?: string): Promise<void> => {
    // An earlier attempt has failed to create a zone there.
    if (newZone === undefined && machine.foundedFrom !== undefined) await unmarkFounder(machine);
    await install(
      machine,
      [await joinAddress(machine, sponsor), '--token=-'],
      await sponsor.createToken(newZone),
    );
  };
  /** Resolves with the machines for which the step has succeeded. */
  const each = async (
    some: readonly Inspected[],
    step: (machine: Inspected) => Promise<void>,
  ): Promise<readonly Inspected[]> => {
    const attempt = async (machine: Inspected): Promise<readonly Inspected[]> => {
      try {
        await step(machine);
        return [machine];
      } catch (error) {
        progressPrinter(machine, terminal)(`failed: ${asFailure(error).message}`);
        return [];
      }
    };
    const succeeded = await mapConcurrently(some, CONCURRENCY, attempt);
    terminal.interrupted.throwIfAborted();
    return succeeded.flat();
  };

  const prepared = await each(newcomers, prepare);
  const { federation } = target;
  const found = async (first: Inspected): Promise<void> => {
    if (restoration !== undefined)
      return restoreOn(first, restoration, (flags, input) => install(first, flags, input));
    if (federation === undefined)
      return install(first, zone === undefined ? [] : [`--zone=${zone}`]);
    await markFounder(first, federation.zone);
    await join(first, federation.sponsor, zone);
  };
  const founders = await each(target.sponsor === undefined ? prepared.slice(0, 1) : [], found);
  const isUnfinished = (machine: Inspected): boolean =>
    founders.includes(machine)
      ? federation !== undefined
      : isMember(machine) && machine.foundedFrom !== undefined;
  for (const founder of machines.filter(isUnfinished))
    await finishFounding(founder, {
      zone: zone ?? founder.peer?.zone ?? '',
      from: federation?.zone ?? founder.foundedFrom ?? '',
      session: current,
      terminal,
    });
  const sponsor = target.sponsor ?? (founders[0] && sshSponsor(founders[0].remote));
  const others = prepared.filter((machine) => !founders.includes(machine));
  const joined =
    sponsor === undefined ? [] : await each(others, (machine) => join(machine, sponsor));
  const added = [...founders, ...joined];
  await Promise.all(newcomers.map(removeUpload));

  const entry = founders[0] ?? machines.find(isMember);
  let hasSignInFailed = false;
  if (current === undefined && entry !== undefined) {
    try {
      await signIn(terminal, entry, options.kubeconfig);
    } catch (error) {
      hasSignInFailed = true;
      options.report(error);
    }
  }
  await current?.updateLogin();
  if (acme !== undefined)
    await (entry ?? added[0])?.remote.run(
      `${OWN_SKEIN} annotate --overwrite ingressclass skein ${quote(`acme.skein.dev/server=${acme}`)} acme.skein.dev/terms=agreed`,
    );
  const missing = newcomers
    .filter((machine) => !added.includes(machine))
    .map(({ remote }) => remote.destination);
  if (missing.length > 0)
    throw refused(`Not added: ${missing.join(', ')}. Fix the cause, and run this command again.`);
  if (hasSignInFailed || sponsor === undefined) return;
  const names = (await sponsor.members()).map(({ metadata }) => metadata.name);
  terminal.out(
    `The zone has the machines ${names.toSorted((a, b) => a.localeCompare(b)).join(', ')}.\n`,
  );
  if (restoration !== undefined)
    await finishRestoration(
      { client: (await options.openCluster()).client, terminal },
      restoration,
    );
}
