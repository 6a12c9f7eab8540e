// The port for receiving and answering DNS queries.

import type { Result } from '../../../../runtime/index.ts';

/** `client` is the source address of the query. Resolves to undefined for no answer. Never rejects. */
export type DnsQueryHandler = (
  query: Buffer,
  isDatagram: boolean,
  client: string,
) => Promise<Buffer | undefined>;

export interface DnsSockets {
  /** Listens on port 53 of this address, over UDP and TCP, until it is closed. Errors: those of ProxyListener.listen. */
  readonly listen: (
    address: string,
    handle: DnsQueryHandler,
  ) => Promise<Result<{ readonly close: () => void }>>;
  /** The first reply of this server that `isReply` accepts; undefined when none arrives in time. */
  readonly exchange: (
    server: string,
    query: Buffer,
    isDatagram: boolean,
    isReply: (reply: Buffer) => boolean,
  ) => Promise<Buffer | undefined>;
}
