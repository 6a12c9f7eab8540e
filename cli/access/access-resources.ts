// What the commands for users, certificates and API tokens share: listing, deleting, and zones that lag behind.

import type { Client, Request } from '../client/client.ts';
import type { ApiObject } from '../client/watch.ts';
import { documentOf, formatValue, outputFormat } from '../output/object-output.ts';
import { cellText, formatTable } from '../output/table.ts';
import type { Invocation } from '../shell/command.ts';
import { asFailure, isNotFound, refused, wrongUsage } from '../shell/failure.ts';
import type { FlagDefinitions } from '../shell/flags.ts';
import type { Terminal } from '../shell/terminal.ts';

const ROOT = '/apis/skein.dev/v1';

export const listFlags: FlagDefinitions = {
  output: { short: 'o', value: 'FORMAT', help: 'json, yaml or name' },
};

/** `path` is below skein.dev/v1. */
export const askAccess = <T>(client: Client, { path, ...request }: Request): Promise<T> =>
  client.json<T>({ ...request, path: `${ROOT}/${path}` }).catch((error: unknown) => {
    const { message, status } = asFailure(error);
    const isUnknown = isNotFound(error) && message.includes('could not find the requested');
    if (!isUnknown && status?.code !== 405) throw error;
    const remedy = '`skein upgrade` shows the versions';
    throw refused(
      `${client.peer().server} needs Skein 0.3.0 or later for this: ${remedy}.`,
      status,
    );
  });

export interface Listing<T> {
  readonly plural: string;
  readonly header: readonly string[];
  readonly row: (object: T) => readonly unknown[];
}

export const tableOf = <T>({ header, row }: Listing<T>, items: readonly T[]): string =>
  formatTable([header, ...items.map((item) => row(item).map(cellText))]);

export async function printList<T extends ApiObject>(
  { command: { name }, args, terminal, session }: Invocation,
  listing: Listing<T>,
): Promise<void> {
  if (args.positionals.length > 0) throw wrongUsage(`\`skein ${name}\` takes no arguments.`, name);
  const format = outputFormat(args.text('output'), name);
  const { client } = await session();
  const { items } = await askAccess<{ items: readonly T[] }>(client, { path: listing.plural });
  if (format === 'json' || format === 'yaml') {
    const objects = items.map((object) => ({ object }));
    terminal.out(formatValue(documentOf(objects, false), format));
  } else if (format === 'name') {
    terminal.out(items.map(({ metadata }) => `${metadata?.name}\n`).join(''));
  } else terminal.out(tableOf(listing, items));
}

export function warnOfPendingZones(terminal: Terminal, zones: readonly string[] = []): void {
  for (const zone of zones) {
    terminal.err(
      `Warning: zone ${zone} has not confirmed this. It applies there once the zone is reachable, has a quorum and has finished its upgrade.\n`,
    );
  }
}

interface Deletion {
  readonly pendingZones?: readonly string[];
  /** After a role was taken away: whether the user has others. */
  readonly hasRoles?: boolean;
}

export async function deleteAccess(
  { terminal, session }: Invocation,
  plural: string,
  name: string,
): Promise<Deletion> {
  const { status = {} } = await askAccess<{ status?: Deletion }>((await session()).client, {
    method: 'DELETE',
    path: `${plural}/${encodeURIComponent(name)}`,
  });
  warnOfPendingZones(terminal, status.pendingZones);
  return status;
}

/** An object of kind BearerToken or ClientCertificate. */
export interface CredentialObject extends ApiObject {
  readonly status: {
    readonly state: string;
    readonly user: string;
    readonly groups: readonly string[];
    readonly expiresAt: string;
  };
}

export const credentialListing = (plural: string, first: string): Listing<CredentialObject> => ({
  plural,
  header: [first, 'STATE', 'USER', 'GROUPS', 'EXPIRES'],
  row: ({ metadata, status: { state, user, groups, expiresAt } }) => [
    metadata?.name,
    state,
    user,
    groups.filter((group) => group !== 'system:authenticated').join(','),
    expiresAt,
  ],
});
