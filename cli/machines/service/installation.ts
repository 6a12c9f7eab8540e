// Installs or changes the service: checks the request, prepares the machine, starts the peer and probes it.

import { mkdirSync } from 'node:fs';
import type { RestoringOptions } from '../../backups/restore-flags.ts';
import {
  describeAddresses,
  findEngine,
  inspectMachine,
  readStoredPeer,
  removePeerWork,
} from '../../../actors/index.ts';
import type { HostOptions, StoredPeer } from '../../../actors/index.ts';
import { confirm } from '../../shell/confirmation.ts';
import { refused } from '../../shell/failure.ts';
import type { Terminal } from '../../shell/terminal.ts';
import { offerToOpenPorts } from './firewall-ports.ts';
import { planData, START_OVER, type DataRequest } from './installation-plan.ts';
import { readRecord, updateRecord } from './installation-record.ts';
import { setUpNode } from './node-setup.ts';
import { checkOwnLevel, createJoinToken, probeNode, whyInUse, withOwnPeer } from './own-peer.ts';
import { changeService } from './service-change.ts';
import { ENVIRONMENT_FILE, saveProxyVariables } from './service-environment.ts';
import { STATIC_PODS } from './service-flags.ts';
import { isActive, UNIT } from './systemd.ts';
import { commandText } from './unit.ts';
import { findingLine } from '../../health/diagnosis.ts';
import { fillPendingClaims } from '../../backups/pending-claims.ts';

const NO_PEER: StoredPeer = { id: undefined, choice: undefined, state: 'new' };
const STATUS_HINT = '`systemctl status skein` and `journalctl -u skein` show the service.\n';
const NEEDS_RESTART = 'The peer must restart to use the container engine: run `skein install`.\n';

export interface InstallationRequest extends DataRequest {
  readonly options: RestoringOptions;
  /** Whether the service exists already. */
  readonly isService: boolean;
  /** The flags for every start of the service. */
  readonly flags: readonly string[];
  readonly announcedAddress: string | undefined;
  /** The user has agreed in advance, and is asked nothing. */
  readonly isConfirmed: boolean;
  readonly opensFirewall: boolean;
  /** Installs only the packages and the container engine. */
  readonly onlyPrepares: boolean;
}

/** Adds the backup and its passphrase to the options, if the user has named one. */
type WithRestoration = (options: HostOptions) => Promise<RestoringOptions>;

interface Installation extends InstallationRequest {
  readonly replacesData: boolean;
  /** The id of the peer whose data is replaced or lost. */
  readonly formerPeer: string | undefined;
}

/** Checks an installation request without changing anything. Throws if the request cannot be carried out. */
async function checkRequest(
  terminal: Terminal,
  request: InstallationRequest,
  withRestoration: WithRestoration,
): Promise<Installation> {
  const { stored } = request;
  const { dataDirectory } = request.options;
  const plan = planData(request);
  const inUse = plan === 'replace-if-unused' ? await whyInUse(dataDirectory, terminal) : undefined;
  if (inUse !== undefined) {
    const { cluster, name } = stored.membership!;
    throw refused(
      `The token is for another cluster than ${cluster}, which this peer belongs to, and ${inUse}. ` +
        `First run \`skein leave --peer ${name}\`, or for its last peer: ${START_OVER}. ` +
        'To federate both clusters instead, use `skein zones join`.',
    );
  }
  if (request.isService && plan === 'keep' && !request.onlyPrepares)
    await checkOwnLevel(dataDirectory, terminal);
  const missingPeer =
    stored.id === undefined ? await confirmMissingData(terminal, request) : undefined;
  const options = await withRestoration(request.options);
  const replacesData = plan !== 'keep';
  const formerPeer = replacesData ? stored.id : missingPeer;
  return { ...request, options, replacesData, formerPeer };
}

/** Returns the id of the peer whose data is missing from this directory, once the user confirms giving up that peer. */
async function confirmMissingData(
  terminal: Terminal,
  { options: { dataDirectory }, isConfirmed }: InstallationRequest,
): Promise<string | undefined> {
  const { peer } = readRecord();
  if (peer?.dataDirectory !== dataDirectory) return undefined;
  if (isConfirmed) return peer.id;
  const situation =
    `The data of this machine's peer is missing from ${dataDirectory}. If it is on a disk that is not mounted, ` +
    'mount that and run this again. Otherwise a new peer starts, and the pods of the previous one are stopped';
  if (!terminal.isInteractive) throw refused(`${situation}: add --yes to confirm that.`);
  await confirm(terminal, `${situation}.\nType yes to continue: `);
  return peer.id;
}

async function prepareMachine(terminal: Terminal, installation: Installation): Promise<void> {
  const { options, isService, stored, replacesData, isConfirmed, opensFirewall } = installation;
  // Throws if a port is taken, before anything is installed. A running service holds its ports itself.
  if (!isService) await inspectMachine(options);
  const isWitness = options.isWitness === true || stored.membership?.isWitness === true;
  // Only the first installation asks.
  const mayAsk = terminal.isInteractive && !isService && !isConfirmed;
  await offerToOpenPorts(
    terminal,
    { ...options, isWitness },
    { isRequested: opensFirewall, mayAsk },
  );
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

/** After `--prepare` on a machine that has a peer, which keeps running. */
async function checkRunningPeer(
  terminal: Terminal,
  { isService, stored: { membership, choice }, options }: Installation,
): Promise<void> {
  if (!isService || membership === undefined || membership.isWitness === true) return;
  if (choice?.awaitsEngine === true && (await findEngine()).ok) terminal.out(NEEDS_RESTART);
  else if (await isActive(UNIT)) await probeNode(membership.name, options.dataDirectory, terminal);
}

export async function install(
  terminal: Terminal,
  request: InstallationRequest,
  withRestoration: WithRestoration,
): Promise<void> {
  const installation = await checkRequest(terminal, request, withRestoration);
  const { options, flags, isService, replacesData } = installation;
  const { dataDirectory } = options;
  // Throws for a wrong --internal-ip.
  await describeAddresses(options);
  await prepareMachine(terminal, installation);
  if (request.onlyPrepares) return checkRunningPeer(terminal, installation);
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
  if (membership.isWitness !== true) await probeNode(membership.name, dataDirectory, terminal);
  const { backup } = options;
  if (backup !== undefined) {
    await withOwnPeer(dataDirectory, terminal, ({ client }) =>
      fillPendingClaims({ client, terminal }, backup),
    );
  }
  terminal.out(STATUS_HINT);
  if (membership.isFounder && (!isService || replacesData)) {
    await printJoinCommand(
      request.announcedAddress ?? /\bmesh=(\S+)/.exec(ready)![1]!,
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
    'To add up to two machines whose root also administers this cluster, run this on each within an hour:\n' +
      `  ./skein install ${address.replace(/:7460$/, '').replace(/^\[(.*)\]$/, '$1')} --token ${token}\n` +
      '`skein token create` prints other tokens.\n',
  );
}
