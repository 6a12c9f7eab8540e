// `skein token create`: makes a token for a machine to join, or for a program to use the API.

import { lifetimeFlag, type Command } from '../../shell/command.ts';
import type { Arguments } from '../../shell/flags.ts';
import { wrongUsage } from '../../shell/failure.ts';
import type { NewTokenStatus } from '../../../actors/index.ts';
import { optionalSecondsFlag } from '../../shell/argument-checks.ts';

function tokenSpec(args: Arguments): object {
  const ttlSeconds = optionalSecondsFlag(args, 'ttl');
  const uses = args.count('uses');
  if (uses === 0) throw wrongUsage('--uses must be 1 or more.');
  const zone = args.text('zone');
  const newZone = args.text('new-zone');
  const isForWitness = args.isSet('witness') === true;
  if (isForWitness && newZone === undefined) {
    throw wrongUsage('--witness is for a new zone: name it with --new-zone.');
  }
  if (newZone !== undefined && (zone !== undefined || args.isSet('admin') === true)) {
    throw wrongUsage('--zone and --admin are for machines, not for --new-zone.');
  }
  const isForAdmin = args.isSet('admin') === true;
  const isForApi = args.isSet('api') === true;
  if (isForApi && [uses, zone, newZone].some((one) => one !== undefined || isForAdmin)) {
    throw wrongUsage('--uses, --zone, --new-zone and --admin are for joining, not for --api.');
  }
  return {
    ...(ttlSeconds === undefined ? {} : { ttlSeconds }),
    ...(uses === undefined ? {} : { uses }),
    ...(zone === undefined ? {} : { zone }),
    ...(newZone === undefined ? {} : { newZone }),
    ...(isForWitness && { witness: true }),
    ...(isForAdmin && { admin: true }),
  };
}

export const tokenCreateCommand: Command = {
  name: 'token create',
  summary: 'Print a token with which another machine may join',
  usage: '',
  flags: {
    ...lifetimeFlag('ttl', 'how long the token is valid (default: 1h; with --api, 24h)'),
    uses: { value: 'N', help: 'how many machines may join with it (default: 1)' },
    zone: { value: 'ZONE', help: 'the zone of the machines that join with it' },
    'new-zone': { value: 'NAME', help: 'a token for a new zone, federated with this one' },
    witness: { help: 'the new zone only votes, and runs no pods' },
    admin: { help: 'root of the machines that join with it administers the cluster' },
    api: { help: 'print a bearer token for the API instead, with your identity' },
  },
  asksPeer: true,
  examples: ['skein token create --uses 3 --ttl 2h > token', 'skein token create --api --ttl 15m'],
  run: async ({ args, terminal, session }) => {
    const spec = tokenSpec(args);
    const { client } = await session();
    const tokens = args.isSet('api') === true ? client.api.bearerTokens : client.api.joinTokens;
    const { status } = await tokens.create<{ readonly status: NewTokenStatus }>({ spec });
    terminal.makeOutputPrivate?.();
    terminal.out(`${status.token}\n`);
    terminal.err(`Valid until ${status.expiresAt}.\n`);
  },
};
