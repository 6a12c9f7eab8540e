// `skein token list`, `skein token revoke`: lists and revokes join tokens and API tokens. Their secrets cannot be shown again.

import { createHash } from 'node:crypto';
import type { Command } from '../../shell/command.ts';
import { unlessUnavailable, EXIT, wrongUsage } from '../../shell/failure.ts';
import { outputFormat, formatSkeinObjects } from '../../output/object-output.ts';
import { cellText, formatTable } from '../../output/table.ts';
import { credentialListing, listFlags, printList, tableOf } from '../list-flags.ts';
import type { JoinToken } from '../../../actors/index.ts';
import { revoke } from '../revocation.ts';
import { expectNoArguments } from '../../shell/argument-checks.ts';

const API_TOKENS = credentialListing('bearerTokens', 'API TOKEN');
const API_TOKEN_ID = /^[0-9a-f]{16}$/;

/** The full text of a token is accepted in place of its id, but only the id is sent. */
function idIn(text: string): string {
  const [first = '', claims] = text.split('.');
  if (first !== 'skein' || claims === undefined) return first;
  return createHash('sha256').update(Buffer.from(claims, 'base64url')).digest('hex').slice(0, 16);
}

const HEADER = ['ID', 'STATE', 'USES', 'ZONE', 'EXPIRES', 'MADE BY'];

function row({ metadata, spec, status }: JoinToken): readonly string[] {
  const { uses, ephemeralMachines } = spec;
  const used = uses - status.usesLeft;
  return [
    metadata.name,
    status.state,
    typeof ephemeralMachines === 'number'
      ? `${ephemeralMachines} at a time`
      : `${used}/${String(uses)}`,
    spec.zone,
    status.expiresAt,
    status.createdBy,
  ].map(cellText);
}

export const tokenListCommand: Command = {
  name: 'token list',
  summary: 'Show join tokens and API tokens: uses, when they expire, who made them',
  usage: '',
  flags: { ...listFlags, api: { help: 'only API tokens, which --output leaves out otherwise' } },
  asksPeer: true,
  run: async (invocation) => {
    const { args, terminal, session } = invocation;
    if (args.isSet('api') === true) return printList(invocation, API_TOKENS);
    expectNoArguments(args, '`skein token list` takes no arguments.');
    const format = outputFormat(args.text('output'));
    const { client } = await session();
    const items = await client.api.joinTokens.list();
    if (format === 'table' || format === 'wide') {
      terminal.out(formatTable([HEADER, ...items.map(row)]));
      // A role may cover only join tokens.
      const others = (await unlessUnavailable(API_TOKENS.list(client.api))) ?? [];
      if (others.length > 0) terminal.out(`\n${tableOf(API_TOKENS, others)}`);
    } else terminal.out(formatSkeinObjects('jointoken', items, format));
    return EXIT.done;
  },
};

export const tokenRevokeCommand: Command = {
  name: 'token revoke',
  summary: 'Revoke join tokens and API tokens',
  usage: 'ID...',
  flags: {},
  asksPeer: true,
  examples: ['skein token list', 'skein token revoke abcd2345'],
  run: async (invocation) => {
    const { args, terminal, session } = invocation;
    if (args.positionals.length === 0) {
      throw wrongUsage('Specify the id of a token: `skein token list` shows them.');
    }
    const { client } = await session();
    for (const id of args.positionals.map(idIn)) {
      if (API_TOKEN_ID.test(id)) await revoke({ client, terminal }, 'bearerTokens', id);
      else await client.api.joinTokens.delete(id);
      terminal.out(`token ${id} revoked\n`);
    }
    return EXIT.done;
  },
};
