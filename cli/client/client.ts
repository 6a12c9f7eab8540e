// The API client for peers: requests, streams and watches. It fails over to the next peer if a peer is unreachable.

import type { IncomingMessage } from 'node:http';
import type { WebSocket } from 'ws';
import { parseJson, type Clock, type Random, type Timer } from '../../runtime/index.ts';
import { CommandFailure, EXIT, UnreachablePeer, unreachablePeer } from '../shell/failure.ts';
import type { PeerAccess } from './kubeconfig/kubeconfig.ts';
import {
  ConnectionFailure,
  RESPONSE_TIMEOUT_MS,
  type Request,
  type SocketRequest,
} from './api-transport.ts';
import { delay, SYSTEM_PORTS, type CommandPorts } from './command-ports.ts';
import { type Api, createApi } from './api/api.ts';
import { codedWarningLine } from '../shell/warnings.ts';

export type { Request } from './api-transport.ts';

/** How often a request is repeated that an overloaded peer has refused, and the pause before that. */
const OVERLOAD_RETRIES = 5;
const OVERLOAD_RETRY_MS = 1_000;
/** The largest answer that is read into memory. */
const RESPONSE_LIMIT_BYTES = 256 * 1024 * 1024;

export type Json = Readonly<Record<string, unknown>>;

export interface Client {
  readonly api: Api;
  /** For paths that are only known at run time. Returns the JSON answer. Throws a CommandFailure: the API's error, or unreachable. */
  readonly json: <T = Json>(request: Request, signal?: AbortSignal) => Promise<T>;
  /** Returns the answer as a stream, which ends when `signal` aborts. */
  readonly stream: (request: Request, signal?: AbortSignal) => Promise<IncomingMessage>;
  /** Returns the response whatever its status, for callers that proxy it. Throws only if no peer responds. */
  readonly answer: (request: Request, signal?: AbortSignal) => Promise<IncomingMessage>;
  /** Opens a WebSocket to the current peer. It does not fail over. */
  readonly openSocket: (request: SocketRequest) => WebSocket;
  /** The peer that responded last, or else the peer that is tried first. */
  readonly peer: () => PeerAccess;
  /** Prints a sentence to standard error. A session prints each sentence once. */
  readonly note: (sentence: string) => void;
  /** The clock by which callers wait for the peer. */
  readonly clock: Clock;
  readonly random: Random;
  readonly close: () => void;
}

export interface ClientOptions {
  readonly peers: readonly PeerAccess[];
  /** Whether other peers may be tried when the first cannot be reached. */
  readonly mayMoveOn: boolean;
  /** Prints sentences to standard error, such as the server's warnings or a change of peer. */
  readonly note: (sentence: string) => void;
  /** Sees every response before its body is read, and may throw. */
  readonly onResponse?: (response: IncomingMessage) => void;
  /** Default: those of this computer. */
  readonly ports?: CommandPorts | undefined;
}

/** Fails if no byte arrives for `timeoutMs`, as when the peer is paused after it has sent the headers. */
async function readText(
  clock: Clock,
  response: IncomingMessage,
  timeoutMs = RESPONSE_TIMEOUT_MS,
): Promise<string> {
  const startIdleTimer = (): Timer =>
    clock.setTimer(timeoutMs, () =>
      response.destroy(new Error(`no data for ${timeoutMs / 1_000} s`)),
    );
  let idle = startIdleTimer();
  const chunks: Buffer[] = [];
  let length = 0;
  try {
    for await (const chunk of response as AsyncIterable<Buffer>) {
      idle.cancel();
      idle = startIdleTimer();
      length += chunk.length;
      if (length > RESPONSE_LIMIT_BYTES)
        throw new Error(`the response exceeds ${RESPONSE_LIMIT_BYTES} bytes`);
      chunks.push(chunk);
    }
  } finally {
    idle.cancel();
  }
  return Buffer.concat(chunks).toString('utf8');
}

/** The texts of Warning headers (RFC 7234, section 5.5). */
export function warningsOf(header: string | undefined): readonly string[] {
  const found = [...(header ?? '').matchAll(/\d{3} \S+ "((?:[^"\\]|\\.)*)"/g)];
  return found.map(([, text = '']) => text.replaceAll(/\\(.)/g, '$1'));
}

/** Turns the API's error into a failure: the message of its Status, and the disruption budget that it names. */
function refusal(code: number, text: string, peer: PeerAccess): CommandFailure {
  // Of a response that is empty or comes from a proxy, only the status code is known.
  const status = (parseJson(text) ?? {}) as Json;
  const { reason = '', details } = status as {
    reason?: string;
    details?: { causes?: readonly { reason?: string; message?: string; field?: string }[] };
  };
  const budget = details?.causes?.find((cause) => cause.reason === 'DisruptionBudget');
  const summary = typeof status['message'] === 'string' ? status['message'] : '';
  const cause = budget?.message ?? '';
  const message = summary.includes(cause) ? summary : `${summary} ${cause}`.trim();
  const fields = details?.causes?.flatMap(({ field }) => field ?? []) ?? [];
  const hasZoneRemedy = details?.causes?.some((cause) => cause.reason === 'ZoneRefused') === true;
  const isShed = details?.causes?.some((cause) => cause.reason === 'LoadShed') === true;
  const known = {
    ...(isShed && { isShed }),
    code,
    reason,
    ...(fields.length > 0 && { fields }),
    ...(hasZoneRemedy && { hasZoneRemedy }),
  };
  if (code === 401) {
    // The message for a credential that has expired or was revoked has its own remedy.
    if (message.includes(': ') && !message.startsWith('Unauthorized'))
      return new CommandFailure(
        EXIT.refused,
        `${peer.server} rejected your credentials: ${message}.`,
        known,
      );
    return new CommandFailure(
      EXIT.refused,
      `${peer.server} rejected your credentials (${message || 'Unauthorized'}). ` +
        'Use the kubeconfig that a peer of this cluster wrote: --kubeconfig FILE.',
      known,
    );
  }
  return new CommandFailure(
    EXIT.refused,
    message === '' ? `${peer.server} answered ${code}${reason && ` ${reason}`}.` : message,
    known,
  );
}

/** The typed API sends its requests through `json`, so a client that wraps `json` needs a new one. */
export const withApi = (client: Omit<Client, 'api'>): Client => ({
  ...client,
  api: createApi(client.json),
});

/** Connects only when needed, and keeps connections for later requests until `close`. */
export function createClient(options: ClientOptions): Client {
  const { clock, random, createTransport } = options.ports ?? SYSTEM_PORTS;
  const transport = createTransport();
  let order = [...options.peers];

  /** A request that may already have been executed is retried only if repeating it is harmless. */
  const mayRepeat = (request: Request, failure: ConnectionFailure): boolean =>
    !failure.mayBeDone || (request.method ?? 'GET') === 'GET';

  const ask = async (request: Request, signal?: AbortSignal): Promise<IncomingMessage> => {
    const failures: string[] = [];
    const inTurn = order;
    for (const peer of inTurn) {
      const hasNext = options.mayMoveOn && peer !== inTurn.at(-1);
      try {
        const response = await transport.send(peer, request, { hasNext, signal });
        order = [peer, ...order.filter((other) => other !== peer)];
        return response;
      } catch (error) {
        if (!(error instanceof ConnectionFailure)) throw error;
        if (signal?.aborted === true) throw unreachablePeer('interrupted', error);
        const trouble = `${peer.name} (${peer.server}): ${error.message}`;
        failures.push(trouble);
        if (!mayRepeat(request, error)) {
          throw unreachablePeer(
            `Lost the connection to ${trouble}. The request may have taken effect: check before you retry.`,
            error,
          );
        }
        if (!hasNext) break;
        options.note(`Cannot reach ${trouble}; trying the next peer.`);
      }
    }
    if (failures.length === 1) throw new UnreachablePeer(failures[0]!);
    throw unreachablePeer(
      `No peer can be reached:\n${failures.map((line) => `  ${line}`).join('\n')}`,
    );
  };

  /**
   * Follows a redirect to another peer. The redirecting peer knows the target as a member, so the redirect is trusted.
   */
  const askThere = async (
    request: Request,
    location: string,
    signal?: AbortSignal,
  ): Promise<IncomingMessage> => {
    const server = new URL(location).origin;
    const peer = { ...order[0]!, name: server, server };
    try {
      return await transport.send(peer, request, { hasNext: false, signal });
    } catch (error) {
      if (!(error instanceof ConnectionFailure)) throw error;
      const message = `${order[0]!.server} redirected to ${server}, which cannot be reached from here`;
      throw unreachablePeer(`${message}: ${error.message}.`, error);
    }
  };

  const requestStream = async (
    request: Request,
    signal?: AbortSignal,
  ): Promise<IncomingMessage> => {
    const first = await ask(request, signal);
    options.onResponse?.(first);
    const { location } = first.headers;
    if (first.statusCode !== 307 || location === undefined) return first;
    first.resume();
    return askThere(request, location, signal);
  };

  const warned = new Set<string>();
  const open = async (
    request: Request,
    signal?: AbortSignal,
    retries = OVERLOAD_RETRIES,
  ): Promise<IncomingMessage> => {
    const response = await requestStream(request, signal);
    for (const message of request.isQuiet === true ? [] : warningsOf(response.headers['warning'])) {
      if (!warned.has(message)) options.note(codedWarningLine(message).trimEnd());
      warned.add(message);
    }
    const code = response.statusCode ?? 0;
    if (code >= 200 && code < 300) {
      request.onStatus?.(code);
      return response;
    }
    const failure = refusal(code, await readText(clock, response), order[0]!);
    if (failure.status?.isShed !== true || retries === 0) throw failure;
    options.note('The zone is overloaded; trying again.');
    await delay(clock, OVERLOAD_RETRY_MS);
    return open(request, signal, retries - 1);
  };

  return withApi({
    json: async <T>(request: Request, signal?: AbortSignal) => {
      const response = await open(request, signal);
      const text = await readText(clock, response, request.timeoutMs).catch((error: unknown) => {
        throw unreachablePeer(`The response from ${order[0]!.server} was interrupted.`, error);
      });
      return JSON.parse(text) as T;
    },
    stream: open,
    answer: requestStream,
    openSocket: (request) => transport.openSocket(order[0]!, request),
    peer: () => order[0]!,
    note: options.note,
    clock,
    random,
    close: transport.close,
  });
}
