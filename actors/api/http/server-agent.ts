// Keep-alive connections to extension API servers, reused because each new connection costs a TLS handshake.

import { Agent, type ClientRequestArgs } from 'node:http';
import type { Duplex } from 'node:stream';
import { asSkeinError } from '../../../runtime/index.ts';
import { startTls } from '../../objects/routing/services/service-client.ts';
import type { ProxyTarget } from '../request/api-request.ts';

/** Extension API servers close idle connections after 90 s; with this timeout, this peer always closes first. */
const IDLE_TIMEOUT_MS = 30_000;
/** The most idle connections to one pod. */
const IDLE_LIMIT = 16;

type Server = NonNullable<ProxyTarget['server']>;

/** A request's options in addition to Node's own. */
export interface ServerOptions extends ClientRequestArgs {
  readonly dial: ProxyTarget['dial'];
  readonly server: Server;
}

class ServerAgent extends Agent {
  override getName(options?: ClientRequestArgs): string {
    return (options as ServerOptions).server.key;
  }

  override createConnection(
    options: ClientRequestArgs,
    done?: (error: Error | null, connection: Duplex) => void,
  ): undefined {
    const { dial, server } = options as ServerOptions;
    const fail = (error: Error): void => done?.(error, undefined as never);
    dial().then(
      (dialled) => {
        if (dialled.ok) done?.(null, startTls(dialled.value, server.tls));
        else fail(dialled.error);
      },
      (error: unknown) => fail(asSkeinError(error)),
    );
  }
}

export const createServerAgent = (): Agent =>
  new ServerAgent({ keepAlive: true, maxFreeSockets: IDLE_LIMIT, timeout: IDLE_TIMEOUT_MS });
