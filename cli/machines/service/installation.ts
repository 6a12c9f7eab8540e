// Installs or changes the service: checks the request, prepares the machine, starts the peer and probes it.

import { existsSync, mkdirSync } from 'node:fs';
import { resolve } from 'node:path';
import {
  describeAddresses,
  inspectMachine,
  readStoredPeer,
  removePeerWork,
} from '../../../actors/index.ts';
import type { HostOptions, StoredPeer } from '../../../actors/index.ts';
import { createStreamLogger, createSystemClock } from '../../../runtime/index.ts';
import { parseArguments } from '../../shell/arguments.ts';
import type { Invocation } from '../../shell/command.ts';
import { confirm } from '../../shell/confirmation.ts';
import { refused } from '../../shell/failure.ts';
import type { Arguments } from '../../shell/flags.ts';
import { hostOptions } from '../host/host-flags.ts';
import { defaultDataDirectory } from '../../client/kubeconfig/kubeconfig.ts';
import { withRestoration } from '../../storage/restore-flags.ts';
import type { Terminal } from '../../shell/terminal.ts';
import { offerToOpenPorts } from './firewall-ports.ts';
import { planData, START_OVER } from './installation-plan.ts';
import { readRecord, updateRecord } from './installation-record.ts';
import { setUpNode } from './node-setup.ts';
import { createJoinToken, fillClaims, probeNode, whyInUse } from './own-peer.ts';
import { changeService } from './service-change.ts';
import { ENVIRONMENT_FILE, saveProxyVariables } from './service-environment.ts';
import { lastingFlags, mergeFlags, STATIC_PODS } from './service-flags.ts';
import { readUnit } from './systemd.ts';
import { commandText, unitFlags } from './unit.ts';
import { findingLine } from '../../health/diagnosis.ts';

const NO_PEER: StoredPeer = { id: undefined, choice: undefined, state: 'new' };
const STATUS_HINT = '`systemctl status skein` and `journalctl -u skein` show the service.\n';

interface Installation {
  readonly options: HostOptions;
  readonly args: Arguments;
  readonly isService: boolean;
  readonly stored: StoredPeer;
  readonly replacesData: boolean;
  /** The id of the peer whose data is replaced or lost. */
  readonly formerPeer: string | undefined;
}

/** Checks an installation request without changing anything. Throws if the request cannot be carried out. */
async function checkRequest(invocation: Invocation): Promise<Installation> {
  const { command, args: given, terminal } = invocation;
  const unit = readUnit();
  const previous = parseArguments(command, unitFlags(unit ?? ''));
  const dataOf = (args: Arguments): string =>
    resolve(terminal.directory, args.text('data') ?? defaultDataDirectory(terminal));
  const dataDirectory = dataOf(mergeFlags(previous, given, false));
  if (unit !== undefined && dataDirectory !== dataOf(previous)) {
    throw refused(
      `The data of this peer is in ${dataOf(previous)}, not in ${dataDirectory}. To use another directory, run ` +
        '`skein uninstall` first, and move the data there if the peer is to keep it.',
    );
  }
  const stored = await readStoredPeer(dataDirectory);
  const args = mergeFlags(previous, given, stored.state !== 'new');
  const log = createStreamLogger({
    stream: terminal.errStream,
    clock: createSystemClock(),
    level: 'warn',
  });
  const asked = await hostOptions(args, given.positionals[0] ?? args.text('join'), terminal, log);
  const plan = planData({
    options: asked,
    args,
    previous: unit === undefined ? undefined : previous,
    stored,
  });
  const inUse = plan === 'replace-if-unused' ? await whyInUse(dataDirectory, terminal) : undefined;
  if (inUse !== undefined) {
    const { cluster, name } = stored.membership!;
    throw refused(
      `The token is for another cluster than ${cluster}, which this peer belongs to, and ${inUse}. ` +
        `First run \`skein leave --peer ${name}\`, or for its last peer: ${START_OVER}. ` +
        'To federate both clusters instead, use `skein zones join`.',
    );
  }
  const missingPeer =
    stored.id === undefined ? await confirmMissingData(invocation, dataDirectory) : undefined;
  const options = await withRestoration({ ...invocation, args }, asked);
  const replacesData = plan !== 'keep';
  const formerPeer = replacesData ? stored.id : missingPeer;
  return { options, args, isService: unit !== undefined, stored, replacesData, formerPeer };
}

/** Returns the id of the peer whose data is missing from this directory, once the user confirms giving up that peer. */
async function confirmMissingData(
  { args, terminal }: Invocation,
  dataDirectory: string,
): Promise<string | undefined> {
  const { peer } = readRecord();
  if (peer?.dataDirectory !== dataDirectory) return undefined;
  if (args.isSet('yes') === true) return peer.id;
  const situation =
    `The data of this machine's peer is missing from ${dataDirectory}. If it is on a disk that is not mounted, ` +
    'mount that and run this again. Otherwise a new peer starts, and the pods of the previous one are stopped';
  if (!terminal.isInteractive) throw refused(`${situation}: add --yes to confirm that.`);
  await confirm(terminal, `${situation}.\nType yes to continue: `);
  return peer.id;
}

async function prepareMachine(installation: Installation, invocation: Invocation): Promise<void> {
  const { terminal } = invocation;
  const { options, isService, stored, replacesData } = installation;
  // Throws if a port is taken, before anything is installed. A running service holds its ports itself.
  if (!isService) await inspectMachine(options);
  const isWitness = options.isWitness === true || stored.membership?.isWitness === true;
  await offerToOpenPorts(invocation, { ...options, isWitness }, isService);
  const copied = saveProxyVariables(terminal.environment);
  if (copied.length > 0) terminal.out(`Copied ${copied.join(', ')} to ${ENVIRONMENT_FILE}\n`);
  if (!isWitness) {
    await setUpNode(options, replacesData ? NO_PEER : stored, terminal);
    if (options.staticPods === undefined) mkdirSync(STATIC_PODS, { recursive: true });
  }
  if (isService) return;
  for (const finding of await inspectMachine(options)) terminal.out(findingLine(finding));
}

/** The pods and the proxy of a peer whose data is replaced or was deleted would hold their ports forever. */
async function removeFormerPeer({ options, stored, formerPeer }: Installation): Promise<void> {
  const { dataDirectory, log } = options;
  if (formerPeer === undefined) return;
  await removePeerWork([formerPeer], { dataDirectory, socket: stored.choice?.socket, log });
}

export async function install(invocation: Invocation): Promise<void> {
  const { terminal } = invocation;
  const installation = await checkRequest(invocation);
  const { options, args, isService, replacesData } = installation;
  const { dataDirectory } = options;
  // Throws for a wrong --internal-ip.
  await describeAddresses(options);
  await prepareMachine(installation, invocation);
  if (invocation.args.isSet('prepare') === true) return;
  const flags = lastingFlags(args, terminal.directory, dataDirectory);
  const whileStopped = (): Promise<void> => removeFormerPeer(installation);
  const { ready, aside } = await changeService({ options, flags, replacesData, whileStopped });

  const { id, membership } = await readStoredPeer(dataDirectory);
  if (id !== undefined) updateRecord({ peer: { id, dataDirectory } });
  if (aside !== undefined) terminal.out(`The data of the previous peer is now in ${aside}\n`);
  if (ready === undefined || membership === undefined) {
    terminal.out(
      `Skein is installed as a service. It is not ready yet, and keeps retrying.\n${STATUS_HINT}`,
    );
    return;
  }
  terminal.out(
    isService && options.join === undefined
      ? `Skein was already installed, and now runs this version: skein up ${commandText(flags)}\n`
      : `Skein is installed as a service, and starts at boot: ${ready}\n`,
  );
  terminal.out(await describeAddresses(options));
  if (membership.isWitness !== true) await probeNode(membership.name, dataDirectory, invocation);
  const { file, passphrase } = options.restore ?? {};
  if (passphrase !== undefined && existsSync(`${file}.volumes`)) {
    await fillClaims({ file: file!, passphrase }, dataDirectory, invocation);
  }
  terminal.out(STATUS_HINT);
  if (membership.isFounder && (!isService || replacesData)) {
    await printJoinCommand(
      args.texts('announce')[0] ?? /\bmesh=(\S+)/.exec(ready)![1]!,
      dataDirectory,
      terminal,
    );
  }
}

async function printJoinCommand(
  address: string,
  dataDirectory: string,
  terminal: Terminal,
): Promise<void> {
  // Nobody can dial a peer that announces no address.
  if (address === 'none') return;
  const token = await createJoinToken(dataDirectory, terminal);
  terminal.out(
    'To add a machine whose root also administers this cluster, run this there within an hour:\n' +
      `  ./skein install ${address.replace(/:7460$/, '').replace(/^\[(.*)\]$/, '$1')} --token ${token}\n` +
      '`skein token create` prints other tokens.\n',
  );
}
