// Revocation of users, certificates and API tokens, which other zones must learn of.

import type { OperationContext } from '../client/session.ts';
import type { RevocationStatus } from '../../actors/index.ts';
import type { Terminal } from '../shell/terminal.ts';
import { warningLine } from '../shell/warnings.ts';

/** Deletes a user, a login or a credential. */
export async function revoke(
  { client, terminal }: OperationContext,
  resource: 'users' | 'logins' | 'bearerTokens' | 'clientCertificates',
  name: string,
): Promise<RevocationStatus> {
  const request = client.api[resource].delete<{ readonly status?: RevocationStatus }>(name);
  const { status = {} } = await request;
  warnOfPendingZones(terminal, status.pendingZones);
  return status;
}

export function warnOfPendingZones(terminal: Terminal, zones: readonly string[] = []): void {
  for (const zone of zones) {
    terminal.err(
      warningLine(
        'zone-unreachable',
        `zone ${zone} has not confirmed this. It applies there once the zone is reachable and has a quorum.`,
      ),
    );
  }
}
