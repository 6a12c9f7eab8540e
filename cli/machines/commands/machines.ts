// `skein machines add`, `remove` and `reboot`: operations on machines, from another computer.

import { checkDestinations, type Connections, withConnections } from '../ssh.ts';
import { peerFlags, type Command, type Invocation } from '../../shell/command.ts';
import { wrongUsage } from '../../shell/failure.ts';
import type { FlagDefinitions } from '../../shell/flags.ts';
import { openSession, type Session } from '../../client/session.ts';
import { parsePassedFlags } from '../service/service-flags.ts';
import { removeMachines } from '../removing.ts';
import { rebootMachines } from '../rebooting.ts';
import {
  confirmLoss,
  openLostCluster,
  refuseWithoutRestore,
  restoreFlags,
} from '../../backups/restore-flags.ts';
import { addMachines } from '../adding.ts';
import { secondsFlag } from '../../shell/argument-checks.ts';

function overSsh(
  { args, terminal }: Invocation,
  work: (connections: Connections) => Promise<void>,
): Promise<void> {
  checkDestinations(args.positionals);
  return withConnections(terminal, work, args.text('identity-file'));
}

const keyFlag: FlagDefinitions = {
  'identity-file': { short: 'i', value: 'FILE', help: 'the private key for SSH' },
};

const add: Command = {
  name: 'machines add',
  summary: 'Install Skein on machines over SSH: a new cluster, or more of the current one',
  usage: '[USER@]HOST… [-- FLAGS OF INSTALL]',
  flags: {
    zone: { value: 'ZONE', help: 'the zone of the machines, which is created if it is new' },
    acme: {
      value: 'CA',
      help: 'get certificates from letsencrypt or this ACME directory, and accept its terms',
    },
    ...keyFlag,
    reconfigure: { help: 'give the flags after -- to members too, restarting one peer at a time' },
    'skip-port-check': { help: 'do not try the ports of the machines first' },
    archive: {
      value: 'FILE',
      repeatable: true,
      help: 'a release archive for each architecture (default: this program)',
    },
    kubeconfig: {
      value: 'FILE',
      help: 'the cluster to add to; a file that does not exist gets a new cluster’s login',
    },
    ...restoreFlags,
    context: { ...peerFlags['context']! },
    peer: { ...peerFlags['peer']! },
  },
  asksPeer: false,
  examples: [
    'skein machines add root@m1 root@m2 root@m3',
    'skein machines add admin@m4 -- --label disk=ssd',
    'skein machines add --reconfigure root@m1 -- --unset label',
    'skein machines add --zone london -i key.pem ubuntu@l1',
    'skein machines add root@n1 root@n2 --restore s3://backups/skein',
  ],
  run: async (invocation) => {
    const { args, terminal, report } = invocation;
    const passed = parsePassedFlags(args.rest);
    const acme = args.text('acme');
    if (acme !== undefined && !/^(letsencrypt(-staging)?|https:\/\/\S+)$/.test(acme))
      throw wrongUsage(
        `--acme ${acme} is neither letsencrypt nor the https URL of an ACME directory.`,
      );
    if (args.isSet('reconfigure') === true && args.rest.length === 0)
      throw wrongUsage(
        '--reconfigure needs the flags to change after --, such as: -- --label disk=ssd',
      );
    if (passed.text('name') !== undefined && args.positionals.length > 1)
      throw wrongUsage('--name is for one machine.');
    const location = args.text('restore');
    refuseWithoutRestore(args, ['at', 'all-zones', 'replaces-original', 'passphrase-file']);
    const backup = location === undefined ? undefined : await openLostCluster(invocation, location);
    // Here --zone may name a zone that does not exist yet.
    let opened: Session | undefined;
    const text = (name: string): string | undefined =>
      name in peerFlags && name !== 'zone' ? args.text(name) : undefined;
    await overSsh(invocation, (connections) =>
      addMachines(terminal, {
        destinations: args.positionals,
        connections,
        zone: args.text('zone'),
        acme,
        archives: args.texts('archive'),
        passed,
        reconfigures: args.isSet('reconfigure') === true,
        checksPorts: args.isSet('skip-port-check') !== true,
        isPeerNamed: (args.text('context') ?? args.text('peer')) !== undefined,
        kubeconfig:
          args.text('kubeconfig') ?? (terminal.environment['SKEIN_KUBECONFIG'] || undefined),
        openCluster: async () => (opened ??= await openSession({ text }, terminal)),
        restoration: backup && { backup, confirm: () => confirmLoss(invocation, backup) },
        report,
      }),
    ).finally(() => opened?.close());
  },
};

const remove: Command = {
  name: 'machines remove',
  summary: 'Move the pods and volumes off machines, and remove Skein from them over SSH',
  usage: '[USER@]HOST…',
  flags: {
    ...keyFlag,
    yes: { help: 'do not ask' },
    force: { help: 'also delete pods without a controller: nothing replaces them' },
  },
  asksPeer: true,
  examples: ['skein machines remove root@m3'],
  run: async (invocation) => {
    const { args, terminal, session } = invocation;
    await overSsh(invocation, async (connections) =>
      removeMachines(await session(), terminal, {
        destinations: args.positionals,
        connections,
        force: args.isSet('force') === true,
        isConfirmed: args.isSet('yes') === true,
      }),
    );
  },
};

const reboot: Command = {
  name: 'machines reboot',
  summary: 'Reboot machines in turn, within disruption budgets and the quorum',
  usage: 'NAME… | --all',
  flags: {
    all: { help: 'all machines of the zone' },
    'move-volumes': { help: 'first move the volumes of the sites that would stop' },
    yes: { help: 'let those sites stop, without asking' },
    timeout: { value: 'TIME', help: 'how long each step may take (default: 15m)' },
  },
  asksPeer: true,
  examples: ['skein machines reboot --all --move-volumes', 'skein machines reboot m2'],
  run: async ({ args, terminal, session }) => {
    const names = args.positionals;
    const isAll = args.isSet('all') === true;
    if (isAll ? names.length > 0 : names.length === 0)
      throw wrongUsage('Name the peers, or give --all.');
    const seconds = secondsFlag(args, 'timeout', '15m');
    const { client } = await session();
    await rebootMachines(
      { client, terminal },
      {
        names,
        stepTimeoutMs: seconds * 1_000,
        movesVolumes: args.isSet('move-volumes') === true,
        stopsSites: args.isSet('yes') === true,
      },
    );
  },
};

export const machinesCommands: readonly Command[] = [add, remove, reboot];
