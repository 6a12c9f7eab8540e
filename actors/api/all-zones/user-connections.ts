// Connections to another zone's API on behalf of a user: a variant of the link service `connect`.
//
//   { to: 'user', user } --> accepted, then HTTP/1.1 as the remote user `zone:FROM:NAME`

import type { Duplex } from 'node:stream';
import { z } from 'zod';
import type { FederationLinks } from '../../../mesh/index.ts';
import type { Clock } from '../../../runtime/index.ts';
import { connectToZone } from '../../objects/federation/cross-zone-connection.ts';
import { remoteUser } from '../federation/remote-user.ts';
import type { User } from '../request/api-request.ts';
import type { ZoneHttp } from './zone-http.ts';

/** A zone that has not accepted the connection by then is left out, so that it does not delay the other zones. */
const CONNECT_TIMEOUT_MS = 1_800;
/** The most connections that one peer serves for the users of one other zone. */
const CONNECTIONS_LIMIT = 2_000;
const GROUPS_LIMIT = 1_000;
const ACCEPTED = Uint8Array.of(1);

const userHeader = z.object({
  to: z.literal('user'),
  user: z.object({ name: z.string().min(1), groups: z.array(z.string()).max(GROUPS_LIMIT) }),
});

/** Undefined if the zone is unreachable. */
export async function connectAsUser(
  links: Pick<FederationLinks, 'open'>,
  clock: Clock,
  zone: string,
  { name, groups }: User,
): Promise<Duplex | undefined> {
  const open: FederationLinks['open'] = () =>
    links.open(zone, 'connect', { to: 'user', user: { name, groups } });
  const request = { zone, passage: { to: 'api' }, withinMs: CONNECT_TIMEOUT_MS } as const;
  const connected = await connectToZone({ open }, clock, request);
  return connected.ok ? connected.value : undefined;
}

export interface UserEntrance {
  /** The links for the handler of all other connections. */
  readonly links: Pick<FederationLinks, 'handle'>;
  /** Starts to serve remote users. Returns a function that closes their connections. */
  readonly open: (http: ZoneHttp) => () => void;
}

/** Accepts the connections of other zones' users. */
export function createUserEntrance(links: Pick<FederationLinks, 'handle'>): UserEntrance {
  const streams = new Map<string, Set<Duplex>>();
  let served: ZoneHttp | undefined;
  const accept = (from: string, user: User, stream: Duplex): void => {
    stream.on('error', () => stream.destroy());
    const open = streams.get(from) ?? new Set();
    if (served === undefined || open.size >= CONNECTIONS_LIMIT) return void stream.destroy();
    streams.set(from, open.add(stream));
    stream.once('close', () => open.delete(stream));
    stream.write(ACCEPTED);
    served.serve(stream, { certificateUser: remoteUser(from, user) });
  };
  return {
    links: {
      handle: (service, other) =>
        links.handle(service, (from, header, stream) => {
          const read = userHeader.safeParse(header);
          if (read.success) accept(from, read.data.user, stream);
          else other(from, header, stream);
        }),
    },
    open: (http) => {
      served = http;
      return () => {
        served = undefined;
        for (const open of streams.values()) for (const stream of open) stream.destroy();
      };
    },
  };
}
