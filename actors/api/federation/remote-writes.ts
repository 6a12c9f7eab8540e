// Performs the writes that other zones forward, as the remote user, and never forwards them again.

import { openMessageStream, type FederationLinks } from '../../../mesh/index.ts';
import { asSkeinError, type Logger } from '../../../runtime/index.ts';
import type { ApiHandler } from '../api-server.ts';
import { bodyOf } from '../request/api-request.ts';
import { remoteUser } from './remote-user.ts';
import { writeRequest } from './write-protocol.ts';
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

async function writeFor(
  zone: string,
  gateway: Pick<ApiHandler, 'handle'>,
  asked: ForwardedWriteRequest,
): Promise<ForwardedWriteResponse> {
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
