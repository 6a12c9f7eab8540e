// Performs the writes that other zones forward, as the remote user, and never forwards them again.

import { openMessageStream, type FederationLinks } from '../../../mesh/index.ts';
import { asSkeinError, type Logger } from '../../../runtime/index.ts';
import type { ApiHandler } from '../api-server.ts';
import { bodyOf } from '../request/api-request.ts';
import { StatusError } from '../status.ts';
import { remoteUser } from './remote-user.ts';
import { REPLAY_USER, writeRequest } from './write-protocol.ts';
import type { ForwardedWriteResponse, ForwardedWriteRequest } from './write-protocol.ts';

/** Serves forwarded writes. Returns a function that stops serving. */
export const serveRemoteWrites = (
  links: Pick<FederationLinks, 'handle'>,
  gateway: Pick<ApiHandler, 'handle'>,
  log: Logger,
): (() => void) =>
  links.handle('write', (from, _header, stream) => {
    const connection = openMessageStream(stream);
    const respond = async (): Promise<void> => {
      for await (const asked of connection.receive(writeRequest)) {
        await connection.send(await writeFor(from, gateway, asked));
        return connection.end();
      }
      stream.destroy();
    };
    respond().catch((error: unknown) => {
      log.warn('a write forwarded by another zone was interrupted', {
        zone: from,
        why: asSkeinError(error).message,
      });
      stream.destroy();
    });
  });

/** Releases 0.3.0 and 0.4.0 take a claim that they dropped with their standby for one that a user has deleted. */
const isUnprovenClaimDeletion = (asked: ForwardedWriteRequest): boolean =>
  asked.user.name === REPLAY_USER &&
  asked.method === 'DELETE' &&
  /^\/api\/v1\/namespaces\/[^/]+\/persistentvolumeclaims\//.test(asked.path) &&
  asked.checksDeletions !== true;

async function writeFor(
  zone: string,
  gateway: Pick<ApiHandler, 'handle'>,
  asked: ForwardedWriteRequest,
): Promise<ForwardedWriteResponse> {
  if (isUnprovenClaimDeletion(asked)) {
    const why = `zone ${zone} cannot show that a user deleted the claim: if you did, delete it again`;
    const { status } = new StatusError(403, 'Forbidden', why, {});
    return { status: status.code, body: JSON.stringify(status), warnings: [] };
  }
  const { method, path, query, headers, body, user, version, uid, isStarted } = asked;
  const response = await gateway.handle({
    method,
    path,
    query: new URLSearchParams(query),
    headers: { ...headers, accept: 'application/json' },
    body,
    certificateUser: remoteUser(zone, user),
    remoteOrigin: { zone, version, uid, isStarted },
  });
  const { warning = [] } = response.headers;
  return {
    status: response.status,
    body: JSON.stringify(bodyOf(response) ?? {}),
    warnings: typeof warning === 'string' ? [warning] : [...warning],
  };
}
