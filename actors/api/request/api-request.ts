// The types of API requests and answers, independent of sockets.

import type { PortDialer } from '../streams/port-forward.ts';
import type { Readable } from 'node:stream';
import type { ServiceTls } from '../../objects/routing/services/service-client.ts';
import { withInt64Bounds, writeYaml, yamlPieces } from '../../../runtime/index.ts';
import type { Requester } from '../../kinds/kind-definition.ts';
import type { CertificateFacts } from '../../objects/users/credentials.ts';
import { decodeProtobuf } from '../protobuf/decode.ts';
import type { Status } from '../status.ts';
import type { RemoteOrigin } from '../federation/remote-identifiers.ts';

/** An HTTP server in the cluster to which a request is forwarded. */
export interface ProxyTarget {
  readonly dial: () => ReturnType<PortDialer>;
  readonly isSecure: boolean;
  /** The target is the API of a light peer's full peer, which has its own limits and timeouts. */
  readonly isFullPeer?: true;
  /** The path after `proxy`, as it was sent, without the query. */
  readonly path: string;
  /** The path up to and including `proxy`, for rewriting redirects. */
  readonly base: string;
  /** For an extension API server: the TLS settings of both sides, and the headers that identify the user. */
  readonly server?: {
    /** Equal for requests that may reuse the same connection. */
    readonly key: string;
    readonly tls: ServiceTls;
    readonly identity: Readonly<Record<string, string | string[]>>;
  };
}

/** The authenticated user of a request. */
export type User = Requester;

/** A response that may stream for long, or an upgraded connection. */
export interface OpenConnection {
  readonly cut: () => void;
  /** Calls back at once if it is closed already. */
  readonly onClose: (closed: () => void) => void;
}

export interface ApiRequest {
  readonly method: string;
  /** As it was sent: percent-encoded and without the query. */
  readonly path: string;
  readonly query: URLSearchParams;
  /** The names are in lower case. */
  readonly headers: Readonly<Record<string, string | undefined>>;
  readonly body: Uint8Array;
  /**
   * Reads the body once the request is admitted, so that anonymous clients cannot fill the memory. Used instead of
   * `body`.
   */
  readonly readBody?: () => Promise<Uint8Array>;
  /** The user in the verified client certificate. */
  readonly certificateUser?: User | undefined;
  /** The client certificate, whose key the client has proven to hold, whoever has signed it. */
  readonly certificate?: CertificateFacts | undefined;
  /** Cut when the request's credential is revoked. */
  readonly connection?: OpenConnection;
  /** When the client certificate expired, if it was rejected for that reason. */
  readonly certificateExpiredAt?: string | undefined;
  /** The client's address, if known. */
  readonly from?: string | undefined;
  /** The name of this peer's node, if the request came to its kubelet port. */
  readonly kubeletOf?: string;
  /** Set for one zone's part of a request across zones. */
  readonly isFromZone?: true;
  /** The zone that forwarded the request, if any. */
  readonly remoteOrigin?: RemoteOrigin;
  /** The zone that forwarded a request for custom resources that it does not have, if any. */
  readonly forwardedBy?: string;
}

export type Headers = Readonly<Record<string, string | readonly string[]>>;

/** One event of a watch. */
export interface ApiEvent {
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED' | 'BOOKMARK' | 'ERROR';
  readonly object: unknown;
}

/** Receives the events of a watch. */
export interface EventSink {
  /** False when the client is too slow; the watch then ends. */
  readonly event: (event: ApiEvent) => boolean;
  /** Resolves when the client has read the sent events; rejects when the client has disconnected. */
  readonly ready: () => Promise<void>;
  readonly end: () => void;
}

export interface JsonResponse {
  readonly type: 'json';
  readonly status: number;
  readonly headers: Headers;
  readonly body: unknown;
  /** Whether to indent the JSON for people; default no. */
  readonly pretty?: boolean;
}

export type ApiResponse =
  | JsonResponse
  /** A list, whose items are converted to text one by one while it is sent, since there may be many. */
  | {
      readonly type: 'list';
      readonly status: 200;
      readonly headers: Headers;
      /** Everything except the items. */
      readonly head: Readonly<Record<string, unknown>>;
      /** The name of the field with the items. */
      readonly field: string;
      /** The items as JSON texts. */
      readonly texts: Iterable<string>;
      /** Whether to indent the JSON; default no. */
      readonly pretty?: boolean;
      /** Whether to send YAML instead; default no. */
      readonly isYaml?: boolean;
    }
  /** Bytes that are made while they are sent, such as a list in protobuf. */
  | {
      readonly type: 'pieces';
      readonly status: number;
      readonly headers: Headers;
      readonly chunks: Iterable<Uint8Array>;
    }
  | {
      readonly type: 'text';
      readonly status: number;
      readonly headers: Headers;
      readonly text: string;
    }
  | {
      readonly type: 'bytes';
      readonly status: number;
      readonly headers: Headers;
      readonly bytes: Uint8Array;
    }
  /** `start` begins the watch and returns a function that stops it. Events may come before it returns. */
  | {
      readonly type: 'watch';
      readonly status: 200;
      readonly headers: Headers;
      readonly start: (sink: EventSink) => () => void;
    }
  /** The request and its body are forwarded, and the target's answer is returned. */
  | {
      readonly type: 'proxy';
      readonly status: 200;
      readonly headers: Headers;
      readonly target: ProxyTarget;
      /** To be called with the status when the answer is complete. */
      readonly ended?: (status: number) => void;
    }
  | {
      readonly type: 'stream';
      readonly status: 200;
      readonly headers: Headers;
      readonly stream: Readable;
    };

/** Makes a JSON answer. */
export const json = (body: unknown, status = 200, headers: Headers = {}): JsonResponse => ({
  type: 'json',
  status,
  headers: { 'content-type': 'application/json', ...headers },
  body,
});

type ListResponse = Extract<ApiResponse, { type: 'list' }>;

/** The text of a list, in pieces. */
export function listPieces(list: ListResponse): Generator<string> {
  if (list.isYaml === true) return yamlListPieces(list);
  return list.pretty === true ? prettyPieces(list) : plainPieces(list);
}

function* yamlListPieces({ head, field, texts }: ListResponse): Generator<string> {
  yield `${writeYaml(head)}${field}:`;
  let end = ' []\n';
  for (const text of texts) {
    if (end !== '') yield '\n';
    yield* yamlPieces([JSON.parse(text)]);
    end = '';
  }
  yield end;
}

function* plainPieces({ head, field, texts }: ListResponse): Generator<string> {
  yield `${JSON.stringify(head).slice(0, -1)},"${field}":[`;
  let comma = '';
  for (const text of texts) {
    yield comma + withInt64Bounds(text);
    comma = ',';
  }
  yield ']}';
}

/** Like `plainPieces`, but with indentation. */
function* prettyPieces({ head, field, texts }: ListResponse): Generator<string> {
  yield `${JSON.stringify(head, null, 2).slice(0, -'\n}'.length)},\n  "${field}": [`;
  let comma = '\n    ';
  let end = ']\n}';
  for (const text of texts) {
    const pretty = withInt64Bounds(JSON.stringify(JSON.parse(text), null, 2));
    yield comma + pretty.replaceAll('\n', '\n    ');
    comma = ',\n    ';
    end = '\n  ]\n}';
  }
  yield end;
}

type Lists = Extract<ApiResponse, { type: 'list' | 'pieces' }>;

/** Buffers a list response, so that its items can be read more than once. */
export const rereadable = (list: Lists): Lists =>
  list.type === 'list'
    ? { ...list, texts: [...list.texts] }
    : { ...list, chunks: [...list.chunks] };

/** The objects in a response, as a value; undefined for responses without objects. For callers in the same process. */
export function bodyOf(response: ApiResponse): unknown {
  if (response.type === 'json') return response.body;
  if (response.type === 'list') return JSON.parse([...listPieces(response)].join(''));
  if (response.type === 'pieces') return decodeProtobuf(Buffer.concat([...response.chunks]));
  return undefined;
}

/** Makes a plain text answer. */
export const text = (body: string, status = 200, headers: Headers = {}): ApiResponse => ({
  type: 'text',
  status,
  headers: {
    'content-type': 'text/plain; charset=utf-8',
    'x-content-type-options': 'nosniff',
    ...headers,
  },
  text: body,
});

/** Makes the answer to a refused request. */
export function refusal(status: Status, headers: Headers = {}): JsonResponse {
  const retry = status.details?.retryAfterSeconds;
  return json(status, status.code, {
    ...(retry === undefined ? {} : { 'retry-after': String(retry) }),
    ...(status.code === 401 ? { 'www-authenticate': 'Bearer realm="skein"' } : {}),
    ...headers,
  });
}
