// `skein machines add`, `remove` and `reboot`: operations on machines, from another computer.

import type { Connections } from '../ssh.ts';
import { parseArguments } from '../../shell/arguments.ts';
import { peerFlags, type Command, type Invocation } from '../../shell/command.ts';
import { wrongUsage } from '../../shell/failure.ts';
import { installCommand } from './install.ts';
import { cloudInitCommand } from './machines-cloud-init.ts';

/** `skein machines add` sets these itself. */
const OWN_FLAGS = ['join', 'token', 'token-file', 'zone', 'restore', 'prepare'];

async function overSsh(
  invocation: Invocation,
  work: (invocation: Invocation, connections: Connections) => Promise<void>,
): Promise<void> {
  const { checkDestinations, openConnections } = await import('../ssh.ts');
  checkDestinations(invocation.args.positionals, invocation.command.name);
  const connections = openConnections(invocation.terminal);
  try {
    await work(invocation, connections);
  } finally {
    await connections.close();
  }
}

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
    archive: {
      value: 'FILE',
      repeatable: true,
      help: 'a release archive for each architecture (default: this program)',
    },
    kubeconfig: {
      value: 'FILE',
      help: 'the cluster to add to; a file that does not exist gets a new cluster’s login',
    },
    context: { ...peerFlags['context']! },
    peer: { ...peerFlags['peer']! },
  },
  asksPeer: false,
  examples: [
    'skein machines add root@m1 root@m2 root@m3',
    'skein machines add admin@m4 -- --label disk=ssd',
    'skein machines add --zone london root@l1',
  ],
  run: async (invocation) => {
    const { args, terminal } = invocation;
    const passed = parseArguments(installCommand, args.rest);
    const own = OWN_FLAGS.find((flag) => passed.isSet(flag) !== undefined) ?? passed.positionals[0];
    if (own !== undefined)
      throw wrongUsage(`After --, give only flags for the service, not ${own}.`, add.name);
    if (!/^(letsencrypt(-staging)?|https:\/\/\S+)$/.test(args.text('acme') ?? 'letsencrypt'))
      throw wrongUsage(
        `--acme ${args.text('acme')} is neither letsencrypt nor the https URL of an ACME directory.`,
        add.name,
      );
    if (passed.text('name') !== undefined && args.positionals.length > 1)
      throw wrongUsage('--name is for one machine.', add.name);
    const [{ addMachines }, { openSession }] = await Promise.all([
      import('../adding.ts'),
      import('../../client/session.ts'),
    ]);
    // Here --zone may name a zone that does not exist yet.
    let opened: Awaited<ReturnType<typeof openSession>> | undefined;
    const text = (name: string): string | undefined =>
      name in peerFlags && name !== 'zone' ? args.text(name) : undefined;
    const session: Invocation['session'] = async () =>
      (opened ??= await openSession({ text }, terminal));
    await overSsh({ ...invocation, session }, addMachines).finally(() => opened?.close());
  },
};

const remove: Command = {
  name: 'machines remove',
  summary: 'Move the pods and volumes off machines, and remove Skein from them over SSH',
  usage: '[USER@]HOST…',
  flags: {
    yes: { help: 'do not ask' },
    force: { help: 'also delete pods without a controller: nothing replaces them' },
  },
  asksPeer: true,
  examples: ['skein machines remove root@m3'],
  run: async (invocation) => overSsh(invocation, (await import('../removing.ts')).removeMachines),
};

const reboot: Command = {
  name: 'machines reboot',
  summary: 'Reboot machines in turn, within disruption budgets and the quorum',
  usage: 'NAME… | --all',
  flags: {
    all: { help: 'all machines of the zone' },
    timeout: { value: 'TIME', help: 'how long each step may take (default: 15m)' },
  },
  asksPeer: true,
  examples: ['skein machines reboot --all', 'skein machines reboot m2'],
  run: async (invocation) => {
    const { args } = invocation;
    if ((args.isSet('all') === true) === args.positionals.length > 0)
      throw wrongUsage('Name the peers, or give --all.', reboot.name);
    return (await import('../rebooting.ts')).rebootMachines(invocation);
  },
};

export const machinesCommands: readonly Command[] = [add, remove, reboot, cloudInitCommand];
