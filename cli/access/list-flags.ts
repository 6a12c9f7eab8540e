// The flags and the output of the commands that list users, certificates and API tokens.

import type { Api } from '../client/api/api.ts';
import type { ApiObject } from '../client/watch.ts';
import type { CredentialObject } from '../../actors/index.ts';
import type { FlagDefinitions } from '../shell/flags.ts';
import type { Invocation } from '../shell/command.ts';
import { cellText, formatTable } from '../output/table.ts';
import { documentOf, formatValue, outputFormat } from '../output/object-output.ts';
import { expectNoArguments } from '../shell/argument-checks.ts';

export const listFlags: FlagDefinitions = {
  output: { short: 'o', value: 'FORMAT', help: 'json, yaml or name' },
};

export interface Listing<T> {
  readonly list: (api: Api) => Promise<readonly T[]>;
  readonly header: readonly string[];
  readonly row: (object: T) => readonly unknown[];
}

export const tableOf = <T>({ header, row }: Listing<T>, items: readonly T[]): string =>
  formatTable([header, ...items.map((item) => row(item).map(cellText))]);

export async function printList<T extends ApiObject>(
  { command: { name }, args, terminal, session }: Invocation,
  listing: Listing<T>,
): Promise<void> {
  expectNoArguments(args, `\`skein ${name}\` takes no arguments.`);
  const format = outputFormat(args.text('output'));
  const { client } = await session();
  const items = await listing.list(client.api);
  if (format === 'json' || format === 'yaml') {
    const objects = items.map((object) => ({ object }));
    terminal.out(formatValue(documentOf(objects, false), format));
  } else if (format === 'name') {
    terminal.out(items.map(({ metadata }) => `${metadata?.name}\n`).join(''));
  } else terminal.out(tableOf(listing, items));
}

export const credentialListing = (
  resource: 'bearerTokens' | 'clientCertificates',
  first: string,
): Listing<CredentialObject> => ({
  list: (api) => api[resource].list(),
  header: [first, 'STATE', 'USER', 'GROUPS', 'EXPIRES'],
  row: ({ metadata, status: { state, user, groups, expiresAt } }) => [
    metadata.name,
    state,
    user,
    groups.filter((group) => group !== 'system:authenticated').join(','),
    expiresAt,
  ],
});
