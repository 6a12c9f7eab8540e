// `skein machines cloud-init`: prints the user data of an instance template for ephemeral machines.

import { EPHEMERAL_LABEL } from '../../../actors/index.ts';
import { formatHostPort, parseToken, tokenKey } from '../../../mesh/index.ts';
import { unwrap } from '../../../runtime/index.ts';
import type { Client } from '../../client/client.ts';
import { providerIdOf } from '../host/host-flags.ts';
import { joinCandidates } from '../add-plan.ts';
import { apiSponsor } from '../sponsor.ts';
import { userDataOf, type UserDataInput } from '../user-data.ts';
import { parseArguments } from '../../shell/arguments.ts';
import { lifetimeFlag, type Command } from '../../shell/command.ts';
import { parseSeconds } from '../../shell/durations.ts';
import { refused, wrongUsage } from '../../shell/failure.ts';
import type { Arguments } from '../../shell/flags.ts';
import { installCommand } from './install.ts';
import { priceOf } from '../../shell/joining-flags.ts';

const NAME = 'machines cloud-init';
const DEFAULT_TTL = '365d';
const OWN_FLAGS = [
  'join',
  'token',
  'token-file',
  'zone',
  'restore',
  'prepare',
  'witness',
  'provider-id',
  'price',
];

function installFlags(args: Arguments): readonly string[] {
  const passed = parseArguments(installCommand, args.rest);
  const own = OWN_FLAGS.find((flag) => passed.isSet(flag) !== undefined) ?? passed.positionals[0];
  if (own !== undefined)
    throw wrongUsage(`After --, give only flags for the service, not ${own}.`, NAME);
  const id = args.text('provider-id');
  const price = priceOf(args, NAME);
  if (id === undefined || (id !== 'none' && !id.includes('{{')))
    throw wrongUsage(
      "Each machine needs its own ID, or an autoscaler deletes it: give one such as --provider-id 'hcloud://{{ v1.instance_id }}', or none.",
      NAME,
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

/** Voters and learners know the token, and are the machines most likely to stay. */
async function permanentPeers(client: Client): Promise<UserDataInput['peers']> {
  const members = await apiSponsor(client).members();
  const peers = members
    .filter(({ status }) => status?.api !== undefined && status.role !== 'light')
    .flatMap(({ spec, status }) =>
      joinCandidates((spec?.['addresses'] ?? []) as readonly string[])
        .slice(0, 1)
        .map((mesh) => ({
          api: `https://${formatHostPort({ host: mesh.host, port: Number(new URL(status!.api!).port || 443) })}`,
          mesh: formatHostPort(mesh),
        })),
    );
  if (peers.length > 0) return peers.slice(0, 9);
  throw refused(
    'No peer of the zone has an address that other machines can reach: see `skein peers -o wide`.',
  );
}

export const cloudInitCommand: Command = {
  name: NAME,
  summary: 'Print user data with which the machines of an autoscaler join the zone',
  usage: '[-- FLAGS OF INSTALL]',
  flags: {
    machines: { value: 'N', help: 'how many machines it admits at a time' },
    'provider-id': {
      value: 'ID',
      help: 'the providerID of a machine, with an expression of cloud-init, or none',
    },
    price: { value: 'AMOUNT', help: 'the hourly price of a machine' },
    'allow-metadata': { help: 'let pods reach the metadata service, and so the token' },
    ...lifetimeFlag('ttl', `how long its token is valid (default: ${DEFAULT_TTL})`),
  },
  asksPeer: true,
  examples: [
    "skein machines cloud-init --machines 10 --price 0.02 --provider-id 'hcloud://{{ v1.instance_id }}'",
  ],
  run: async ({ args, terminal, session }) => {
    const machines = args.count('machines');
    if (!machines || args.positionals.length > 0)
      throw wrongUsage('Say how many machines may join at a time, with --machines N.', NAME);
    const ttlSeconds = parseSeconds(args.text('ttl') ?? DEFAULT_TTL);
    if (!ttlSeconds)
      throw wrongUsage(
        `--ttl ${JSON.stringify(args.text('ttl'))} is not a time such as 90d.`,
        NAME,
      );
    const flags = installFlags(args);
    const { client } = await session();
    const peers = await permanentPeers(client);
    const { authority } = await client.json<{ readonly authority: string }>({ path: '/sign-in' });
    const path = '/apis/skein.dev/v1/jointokens';
    const { status } = await client.json<{
      readonly status: { readonly token: string; readonly expiresAt: string };
    }>({
      method: 'POST',
      path,
      body: {
        apiVersion: 'skein.dev/v1',
        kind: 'JoinToken',
        spec: { ttlSeconds, ephemeralMachines: machines },
      },
    });
    const { id, secret } = unwrap(parseToken(status.token));
    // A peer of an earlier release ignores the field, and its token would admit any machine.
    const { spec } = await client.json<{ readonly spec: { readonly ephemeralMachines?: number } }>({
      path: `${path}/${id}`,
    });
    if (spec.ephemeralMachines === undefined) {
      await client.json({ method: 'DELETE', path: `${path}/${id}` });
      throw refused(
        'The peer runs an earlier release: upgrade the zone first, with `skein upgrade apply`.',
      );
    }
    const downloadKey = `${id}.${Buffer.from(tokenKey(secret).publicKey).toString('base64')}`;
    terminal.out(userDataOf({ peers, authority, token: status.token, downloadKey, flags }));
    terminal.err(
      `This is a secret. It admits machines until ${status.expiresAt}, or until \`skein token revoke ${id}\`.\n`,
    );
  },
};
