// Writes the API server's response to Node's HTTP response.

import type { ServerResponse } from 'node:http';
import { pipeline } from 'node:stream/promises';
import type { ApiResponse, Headers, JsonResponse } from '../request/api-request.ts';
import { listPieces } from '../request/api-request.ts';
import { printFrozen } from '../watch/wire.ts';
import { sendBody, THRESHOLD_BYTES } from './compression.ts';
import type { SendBudget } from './send-budget.ts';
import type { ServerMessage } from './server-message.ts';
import type { WatchOutbox } from './watch-outbox.ts';
import { createPace, withInt64Bounds, type Clock } from '../../../runtime/index.ts';

/** How many characters of a list, or bytes of a body, are written together. */
const CHUNK_LENGTH = 64 * 1024;

const writeHead = (response: ServerResponse, status: number, headers: Headers): void => {
  response.setHeader('cache-control', 'no-cache, private');
  for (const [name, value] of Object.entries(headers)) {
    response.setHeader(name, typeof value === 'string' ? value : [...value]);
  }
  response.writeHead(status);
};

/** Joins the Vary headers into one. */
const withMore = (headers: Headers, more: Readonly<Record<string, string>>): Headers => {
  const vary = [headers['vary'], more['vary']].flatMap((value) => value ?? []);
  return { ...headers, ...more, ...(vary.length === 0 ? {} : { vary: vary.join(', ') }) };
};

/** Joins short pieces and splits long ones into chunks, and pauses regularly for other work. */
async function* chunksOf(chunks: Iterable<string>, clock: Clock): AsyncGenerator<string, void> {
  const pace = createPace(clock);
  let chunk = '';
  for (const segment of chunks) {
    chunk += segment;
    while (chunk.length >= CHUNK_LENGTH) {
      const end = wholeUntil(chunk, CHUNK_LENGTH);
      yield chunk.slice(0, end);
      chunk = chunk.slice(end);
      await pace.rest();
    }
  }
  yield chunk;
}

/** Joins encoded pieces into chunks, and pauses regularly for other work. */
async function* joined(
  chunks: Iterable<Uint8Array>,
  clock: Clock,
): AsyncGenerator<Uint8Array, void> {
  const pace = createPace(clock);
  let chunk: Uint8Array[] = [];
  let length = 0;
  for (const segment of chunks) {
    chunk.push(segment);
    length += segment.length;
    if (length < CHUNK_LENGTH) continue;
    yield Buffer.concat(chunk);
    chunk = [];
    length = 0;
    await pace.rest();
  }
  yield Buffer.concat(chunk);
}

/** Does not split a surrogate pair, which is one character in two units. */
const wholeUntil = (text: string, end: number): number =>
  /[\uD800-\uDBFF]/.test(text[end - 1]!) ? end - 1 : end;

const textOf = ({ body, pretty }: JsonResponse): string =>
  pretty === true ? withInt64Bounds(JSON.stringify(body, null, 2)) : printFrozen(body as object);

async function* cut(bytes: Uint8Array): AsyncGenerator<Uint8Array, void> {
  for (let at = 0; at < bytes.length; at += CHUNK_LENGTH) {
    yield bytes.subarray(at, at + CHUNK_LENGTH);
  }
}

/** The state that all responses of one server share. */
export interface Sending {
  readonly clock: Clock;
  readonly outbox: WatchOutbox;
  readonly budget: SendBudget;
}

/**
 * Sends the response. Resolves when it is complete or the client is gone. Rejects with a StatusError, before anything
 * is sent, if the send budget is exhausted. `onStop` gets a function that ends a watch or log early.
 */
export async function writeResponse(
  message: ServerMessage,
  apiResponse: Exclude<ApiResponse, { readonly type: 'proxy' }>,
  { clock, outbox, budget }: Sending,
  onStop: (stop: () => void) => void,
): Promise<void> {
  const { response } = message;
  const { status, headers } = apiResponse;
  const head = (more: Readonly<Record<string, string>> = {}): void =>
    writeHead(response, status, withMore(headers, more));
  const send = async (bytes: Uint8Array): Promise<void> => {
    if (bytes.length > THRESHOLD_BYTES) return sendBody(message, cut(bytes), head, budget);
    // A response of known length is sent in one piece. An empty response gets no length, since a 304 describes a
    // non-empty resource.
    head(bytes.length === 0 ? {} : { 'content-length': String(bytes.length) });
    response.end(bytes);
  };
  switch (apiResponse.type) {
    case 'json':
      await send(Buffer.from(textOf(apiResponse)));
      break;
    case 'list':
      await sendBody(message, chunksOf(listPieces(apiResponse), clock), head, budget);
      break;
    case 'pieces':
      await sendBody(message, joined(apiResponse.chunks, clock), head, budget);
      break;
    case 'text':
      await send(Buffer.from(apiResponse.text));
      break;
    case 'bytes':
      await send(apiResponse.bytes);
      break;
    case 'watch': {
      head();
      // Clients may wait for the headers before they do anything.
      response.flushHeaders();
      const stop = apiResponse.start(outbox(response));
      onStop(stop);
      response.once('close', stop);
      break;
    }
    case 'stream': {
      head();
      response.flushHeaders();
      const { stream } = apiResponse;
      onStop(() => stream.destroy());
      // Either side may disconnect first; nobody needs the error.
      await pipeline(stream, response).catch(() => stream.destroy());
      break;
    }
  }
}
