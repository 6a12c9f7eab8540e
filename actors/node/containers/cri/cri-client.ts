// The client for CRI v1 over a container engine's unix socket. Every call has a timeout.

import { Client, credentials, status, type ServiceError } from '@grpc/grpc-js';
import { protobufCodec } from '../protobuf-codec.ts';
import { asSkeinError, failed, ok, SkeinError, type Result } from '../../../../runtime/index.ts';
import { CRI_CALLS, CRI_MESSAGES, type CriCalls } from './messages.generated.ts';

/** A message to encode; missing fields get their zero value. */
export type Given<T> = T extends string | number | boolean | null | Uint8Array
  ? T
  : T extends readonly (infer Item)[]
    ? readonly Given<Item>[]
    : { readonly [Field in keyof T]?: Given<T[Field]> | undefined };

type CallName = keyof CriCalls;

export interface CriClient {
  /**
   * Errors: not-found, invalid, unauthorized, unsupported (the engine lacks this call), unavailable (the engine is
   * down, does not respond or refuses). With a timeout of Infinity, the call waits as long as the engine is reachable.
   */
  readonly call: <Name extends CallName>(
    name: Name,
    request: Given<CriCalls[Name]['request']>,
    limitMs?: number,
  ) => Promise<Result<CriCalls[Name]['response']>>;
  /**
   * Listens until the engine ends the stream, or until `stop`. `ended` is called once with the reason, but not after
   * `stop`.
   */
  readonly listen: (listening: EngineListening) => () => void;
  readonly close: () => void;
}

export interface EngineListening {
  /** The path of the call: `/package.Service/Call`. */
  readonly path: string;
  readonly request: Uint8Array;
  readonly onMessage: (message: Uint8Array) => void;
  readonly ended: (error: SkeinError) => void;
}

/** An engine answers simple queries within milliseconds, so a longer wait is an error. */
export const CALL_TIMEOUT_MS = 10_000;
/** The largest message that containerd sends. */
const MESSAGE_BYTES = 16 * 1024 * 1024;
/** Reconnects within a second after the engine was down. The library's default back-off is up to two minutes. */
export const RECONNECT = {
  'grpc.initial_reconnect_backoff_ms': 50,
  'grpc.max_reconnect_backoff_ms': 1_000,
} as const;

/** Converts 64-bit numbers to JavaScript's: times in nanoseconds lose less than a microsecond. */
const READING = { longs: Number, enums: String, defaults: true } as const;

export const { encode: encodeCri, decode: decodeCri } = protobufCodec(
  { nested: CRI_MESSAGES },
  READING,
);

const asIs = (bytes: Buffer): Buffer => bytes;

/** `callTimeoutMs` applies to calls without a timeout of their own. */
export function createCriClient(socket: string, callTimeoutMs = CALL_TIMEOUT_MS): CriClient {
  const client = new Client(`unix://${socket}`, credentials.createInsecure(), {
    'grpc.max_receive_message_length': MESSAGE_BYTES,
    ...RECONNECT,
  });
  return {
    call: <Name extends CallName>(
      name: Name,
      request: Given<CriCalls[Name]['request']>,
      limitMs = callTimeoutMs,
    ) => {
      const [service, requestType, responseType] = CRI_CALLS[name];
      const answered = new Promise<Result<CriCalls[Name]['response']>>((resolve) => {
        client.makeUnaryRequest(
          `/runtime.v1.${service}/${name}`,
          (value: object) => encodeCri(requestType, value),
          (bytes) => decodeCri(responseType, bytes) as CriCalls[Name]['response'],
          request,
          { deadline: Date.now() + limitMs },
          (error, response) => {
            resolve(error === null ? ok(response!) : failed(engineError(name, error, limitMs)));
          },
        );
      });
      // A closed client throws.
      return answered.catch((error: unknown) => failed(asSkeinError(error)));
    },
    listen: ({ path, request, onMessage, ended }) => {
      const stream = client.makeServerStreamRequest(path, asIs, asIs, Buffer.from(request));
      let isOver = false;
      const end = (error: SkeinError): void => {
        if (!isOver) ended(error);
        isOver = true;
      };
      stream.on('data', (message: Uint8Array) => {
        try {
          onMessage(message);
        } catch {
          // An unreadable event is ignored, because the next complete listing finds the change.
        }
      });
      stream.on('error', (error: ServiceError) => end(engineError(path, error, 0)));
      // CRI-O ends the stream without an error when its events are disabled; an engine that stops ends it with an
      // error.
      const none = 'the container engine does not support container events';
      stream.on('end', () => end(new SkeinError('unsupported', none)));
      return () => {
        isOver = true;
        stream.cancel();
      };
    },
    close: () => client.close(),
  };
}

function engineError(call: string, { code, details }: ServiceError, limitMs: number): SkeinError {
  switch (code) {
    case status.NOT_FOUND:
      return new SkeinError('not-found', details);
    case status.INVALID_ARGUMENT:
      return new SkeinError('invalid', details);
    case status.UNAUTHENTICATED:
    case status.PERMISSION_DENIED:
      return new SkeinError('unauthorized', details);
    case status.UNIMPLEMENTED:
      return new SkeinError('unsupported', `this container engine does not implement ${call}`);
    case status.DEADLINE_EXCEEDED: {
      const why = `the container engine did not answer ${call} within ${limitMs} ms`;
      return new SkeinError('unavailable', why, { isSlow: true });
    }
    case status.UNAVAILABLE:
      return new SkeinError('unavailable', `the container engine is unavailable: ${details}`);
    default:
      return new SkeinError('unavailable', details);
  }
}
