// Performs the writes that other zones forward, as the remote user, and never forwards them again.

import type { Ties } from '../../../mesh/index.ts';
import { talkOver } from '../../../mesh/index.ts';
import type { Logger } from '../../../runtime/index.ts';
import { asSkeinError } from '../../../runtime/index.ts';
import type { Gateway } from '../api-server.ts';
import { bodyOf } from '../request/api-request.ts';
import { guestUser } from './remote-user.ts';
import { askedWrite } from './write-protocol.ts';
import type { AnsweredWrite, AskedWrite } from './write-protocol.ts';

/** Returns a function that ends this. */
export const takeGuestWrites = (
  ties: Pick<Ties, 'handle'>,
  gateway: Pick<Gateway, 'handle'>,
  log: Logger,
): (() => void) =>
  ties.handle('write', (from, _header, stream) => {
    const talk = talkOver(stream);
    const answer = async (): Promise<void> => {
      for await (const asked of talk.hear(askedWrite)) {
        await talk.say(await writeFor(from, gateway, asked));
        return talk.end();
      }
      stream.destroy();
    };
    answer().catch((error: unknown) => {
      log.warn('a write of another zone was broken off', {
        zone: from,
        why: asSkeinError(error).message,
      });
      stream.destroy();
    });
  });

async function writeFor(
  zone: string,
  gateway: Pick<Gateway, 'handle'>,
  { method, path, query, headers, body, user, version, uid }: AskedWrite,
): Promise<AnsweredWrite> {
  const response = await gateway.handle({
    method,
    path,
    query: new URLSearchParams(query),
    headers: { ...headers, accept: 'application/json' },
    body,
    certificateUser: guestUser(zone, user),
    guest: { zone, version, uid },
  });
  const { warning = [] } = response.headers;
  return {
    status: response.status,
    body: JSON.stringify(bodyOf(response) ?? {}),
    warnings: typeof warning === 'string' ? [warning] : [...warning],
  };
}
