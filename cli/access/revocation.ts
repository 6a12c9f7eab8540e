// Requests for users, certificates and API tokens, which peers before release 0.3.0 lack, and which other zones must learn of.

import type { Client } from '../client/client.ts';
import type { OperationContext } from '../client/session.ts';
import type { RevocationStatus } from '../../actors/index.ts';
import type { Terminal } from '../shell/terminal.ts';
import { asFailure, isNotFound, refused } from '../shell/failure.ts';

/** Explains the failure at a peer that lacks the resource. */
export const requireAccessApi = <T>(client: Client, request: Promise<T>): Promise<T> =>
  request.catch((error: unknown) => {
    const { message, status } = asFailure(error);
    const isUnknown = isNotFound(error) && message.includes('could not find the requested');
    if (!isUnknown && status?.code !== 405) throw error;
    const remedy = '`skein upgrade` shows the versions';
    throw refused(
      `${client.peer().server} needs Skein 0.3.0 or later for this: ${remedy}.`,
      status,
    );
  });

/** Deletes a user, a login or a credential. */
export async function revoke(
  { client, terminal }: OperationContext,
  resource: 'users' | 'logins' | 'bearerTokens' | 'clientCertificates',
  name: string,
): Promise<RevocationStatus> {
  const request = client.api[resource].delete<{ readonly status?: RevocationStatus }>(name);
  const { status = {} } = await requireAccessApi(client, request);
  warnOfPendingZones(terminal, status.pendingZones);
  return status;
}

export function warnOfPendingZones(terminal: Terminal, zones: readonly string[] = []): void {
  for (const zone of zones) {
    terminal.err(
      `Warning: zone ${zone} has not confirmed this. It applies there once the zone is reachable, has a quorum and has finished its upgrade.\n`,
    );
  }
}
