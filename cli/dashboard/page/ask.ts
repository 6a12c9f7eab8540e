// Requests to the API: a single response, or a stream of lines.

import { isLocal, token } from './session.ts';

/** An error response with the API's message; code 0 means that there was no response. */
export class Refused extends Error {
  readonly code: number;
  constructor(code: number, message: string) {
    super(message);
    this.code = code;
  }
}

export interface ApiRequest {
  readonly method?: string;
  readonly body?: unknown;
  readonly type?: string;
  readonly accept?: string;
  readonly signal?: AbortSignal;
}

/** A refused WebSocket closes with this code plus the HTTP status. */
const REFUSED_BASE = 4_000;

async function send(path: string, question: ApiRequest): Promise<Response> {
  const { method = 'GET', body, type = 'application/json', accept = 'application/json' } = question;
  const headers: Record<string, string> = { accept };
  if (token.value !== '') headers['authorization'] = `Bearer ${token.value}`;
  if (body !== undefined) headers['content-type'] = type;
  const answer = await fetch(path, {
    method,
    headers,
    cache: 'no-store',
    ...(body !== undefined && { body: JSON.stringify(body) }),
    ...(question.signal !== undefined && { signal: question.signal }),
  }).catch((error: unknown) => {
    throw new Refused(0, error instanceof Error ? error.message : 'no answer');
  });
  if (answer.ok) return answer;
  const said = (await answer.json().catch(() => ({}))) as { readonly message?: string };
  throw new Refused(answer.status, said.message ?? `${answer.status} ${answer.statusText}`);
}

export const ask = async <T>(path: string, question: ApiRequest = {}): Promise<T> =>
  (await send(path, question)).json() as Promise<T>;

export const askText = async (path: string, question: ApiRequest = {}): Promise<string> =>
  (await send(path, question)).text();

/** Streams over HTTP/2, which allows many long requests. */
async function* fetchedPieces(path: string, signal: AbortSignal): AsyncGenerator<string> {
  const answer = await send(path, { signal, accept: '*/*' });
  const reader = answer.body!.pipeThrough(new TextDecoderStream()).getReader();
  try {
    for (;;) {
      const { value, done } = await reader.read();
      if (done) return;
      yield value;
    }
  } finally {
    reader.cancel().catch(() => undefined);
  }
}

/** Streams over a WebSocket from `skein dashboard`, which cannot speak HTTP/2 to a browser. */
async function* socketPieces(path: string, signal: AbortSignal): AsyncGenerator<string> {
  const address = new URL(path, location.href).href.replace(/^http/, 'ws');
  const socket = new WebSocket(address, ['skein.lines', `skein.token.${token.value}`]);
  const pieces: string[] = [];
  let wake = (): void => undefined;
  let code = 0;
  socket.addEventListener('message', ({ data }) => {
    pieces.push(String(data));
    wake();
  });
  socket.addEventListener('close', (event) => {
    code = event.code;
    wake();
  });
  const stop = (): void => socket.close();
  signal.addEventListener('abort', stop);
  try {
    while (!signal.aborted) {
      const piece = pieces.shift();
      if (piece !== undefined) yield piece;
      else if (code !== 0) break;
      else await new Promise<void>((resolve) => (wake = resolve));
    }
  } finally {
    signal.removeEventListener('abort', stop);
    socket.close();
  }
  if (code > REFUSED_BASE) throw new Refused(code - REFUSED_BASE, 'refused');
  if (code === 1_006 || code === 1_011) throw new Refused(0, 'the connection broke');
}

/** Lines until the answer ends. Throws Refused. */
export async function* linesOf(path: string, signal: AbortSignal): AsyncGenerator<string> {
  let rest = '';
  const pieces = isLocal ? socketPieces(path, signal) : fetchedPieces(path, signal);
  for await (const piece of pieces) {
    const lines = (rest + piece).split('\n');
    rest = lines.pop() ?? '';
    yield* lines;
  }
  if (rest !== '') yield rest;
}
