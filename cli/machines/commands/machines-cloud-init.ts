// `skein machines cloud-init`: prints the user data of an instance template for ephemeral machines.

import { EPHEMERAL_LABEL } from '../../../actors/index.ts';
import { providerIdOf } from '../host/host-flags.ts';
import { lifetimeFlag, type Command } from '../../shell/command.ts';
import { wrongUsage } from '../../shell/failure.ts';
import type { Arguments } from '../../shell/flags.ts';
import { priceOf } from '../../shell/joining-flags.ts';
import { createUserData } from '../cloud-init.ts';
import { parsePassedFlags } from '../service/service-flags.ts';
import { secondsFlag } from '../../shell/argument-checks.ts';

const DEFAULT_TTL = '365d';

function installFlags(args: Arguments): readonly string[] {
  parsePassedFlags(args.rest, ['witness', 'provider-id', 'price']);
  const id = args.text('provider-id');
  const price = priceOf(args);
  if (id === undefined || (id !== 'none' && !id.includes('{{')))
    throw wrongUsage(
      "Each machine needs its own ID, or an autoscaler deletes it: give one such as --provider-id 'hcloud://{{ v1.instance_id }}', or none.",
    );
  providerIdOf({ text: () => id.replaceAll(/\{\{.*?\}\}/g, '1') });
  return [
    `--provider-id=${id}`,
    `--label=${EPHEMERAL_LABEL}=true`,
    ...(price === undefined ? [] : [`--price=${price}`]),
    ...(args.isSet('allow-metadata') === true ? [] : ['--block-metadata']),
    ...args.rest,
  ];
}

export const cloudInitCommand: Command = {
  name: 'machines cloud-init',
  summary: 'Print user data with which the machines of an autoscaler join the zone',
  usage: '[-- FLAGS OF INSTALL]',
  flags: {
    machines: { value: 'N', help: 'how many machines it admits at a time' },
    'provider-id': {
      value: 'ID',
      help: 'the providerID of a machine, with an expression of cloud-init, or none',
    },
    price: { value: 'AMOUNT', help: 'the hourly price of a machine' },
    'allow-metadata': { help: 'let allowed pods reach the metadata service, and so the token' },
    ...lifetimeFlag('ttl', `how long its token is valid (default: ${DEFAULT_TTL})`),
  },
  asksPeer: true,
  examples: [
    "skein machines cloud-init --machines 10 --price 0.02 --provider-id 'hcloud://{{ v1.instance_id }}'",
  ],
  run: async ({ args, terminal, session }) => {
    const machines = args.count('machines');
    if (!machines || args.positionals.length > 0)
      throw wrongUsage('Say how many machines may join at a time, with --machines N.');
    const ttlSeconds = secondsFlag(args, 'ttl', DEFAULT_TTL);
    const flags = installFlags(args);
    const { client } = await session();
    const { userData, tokenId, expiresAt, privateAddresses } = await createUserData(client, {
      machines,
      ttlSeconds,
      flags,
    });
    terminal.makeOutputPrivate?.();
    terminal.out(userData);
    if (privateAddresses !== undefined)
      terminal.err(
        `New machines join at private addresses (${privateAddresses.join(', ')}), so the autoscaler must attach them to that network. At Hetzner, set HCLOUD_NETWORK.\n`,
      );
    terminal.err(
      'This is a secret: whoever has it can join a machine, and so read all Secrets and administer the zone.\n' +
        `It admits machines until ${expiresAt}, or until \`skein token revoke ${tokenId}\`.\n` +
        'For a shorter life, print it again with a shorter --ttl, replace it in the template, and revoke this token.\n',
    );
  },
};
