// Requests to the API: a single response, or a stream of lines.

import { credential, isLocal, refreshLogin, refusal, token } from './session.ts';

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
  /** Covers everything in other zones, not only the spread namespaces. */
  readonly isOfAllZones?: boolean;
  /** Gets the warnings about zones that the response lacks. */
  readonly onMissing?: (warnings: readonly string[]) => void;
}

/** A refused WebSocket closes with this code plus the HTTP status. */
const REFUSED_BASE = 4_000;

const refresh = (rejected?: string): Promise<void> =>
  refreshLogin(rejected).catch((error: Error) => Promise.reject(new Refused(0, error.message)));

async function send(path: string, request: ApiRequest, isRetry = false): Promise<Response> {
  const { method = 'GET', body, type = 'application/json', accept = 'application/json' } = request;
  await refresh();
  const bearer = token.value;
  const sentAs = credential.value;
  const headers: Record<string, string> = { accept, 'skein-zones': 'spread' };
  if (bearer !== '') headers['authorization'] = `Bearer ${bearer}`;
  if (body !== undefined) headers['content-type'] = type;
  if (request.isOfAllZones === true) headers['skein-zones'] = 'all';
  const response = await fetch(path, {
    method,
    headers,
    cache: 'no-store',
    ...(body !== undefined && { body: JSON.stringify(body) }),
    ...(request.signal !== undefined && { signal: request.signal }),
  }).catch((error: unknown) => {
    throw new Refused(0, error instanceof Error ? error.message : 'no response');
  });
  const warnings = (response.headers.get('warning') ?? '').matchAll(
    /"\[incomplete\] [^:]+: ([^"]*)/g,
  );
  request.onMissing?.([...warnings].map(([, text = '']) => text));
  if (response.ok) return response;
  const errorBody = (await response.json().catch(() => ({}))) as { readonly message?: string };
  // An ID token can expire on its way, or earlier than this machine's clock says.
  if (response.status === 401 && !isRetry) {
    await refresh(bearer);
    if (token.value !== bearer && credential.value === sentAs) return send(path, request, true);
  }
  if (response.status === 401 && bearer !== '' && errorBody.message !== undefined)
    refusal.value = errorBody.message.replace(/^Unauthorized$/, '');
  throw new Refused(
    response.status,
    errorBody.message ?? `${response.status} ${response.statusText}`,
  );
}

export const ask = async <T>(path: string, request: ApiRequest = {}): Promise<T> =>
  (await send(path, request)).json() as Promise<T>;

export const askText = async (path: string, request: ApiRequest = {}): Promise<string> =>
  (await send(path, request)).text();

/** Streams over HTTP/2, which allows many long requests. */
async function* fetchedPieces(path: string, signal: AbortSignal): AsyncGenerator<string> {
  const response = await send(path, { signal, accept: '*/*' });
  const reader = response.body!.pipeThrough(new TextDecoderStream()).getReader();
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
  const chunks: string[] = [];
  let wake = (): void => undefined;
  let code = 0;
  socket.addEventListener('message', ({ data }) => {
    chunks.push(String(data));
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
      const chunk = chunks.shift();
      if (chunk !== undefined) yield chunk;
      else if (code !== 0) break;
      else await new Promise<void>((resolve) => (wake = resolve));
    }
  } finally {
    signal.removeEventListener('abort', stop);
    socket.close();
  }
  if (code > REFUSED_BASE) throw new Refused(code - REFUSED_BASE, 'refused');
  if (code === 1_006 || code === 1_011) throw new Refused(0, 'the connection was lost');
}

/** Lines until the answer ends. Throws Refused. */
export async function* linesOf(path: string, signal: AbortSignal): AsyncGenerator<string> {
  let rest = '';
  const chunks = isLocal ? socketPieces(path, signal) : fetchedPieces(path, signal);
  for await (const chunk of chunks) {
    const lines = (rest + chunk).split('\n');
    rest = lines.pop() ?? '';
    yield* lines;
  }
  if (rest !== '') yield rest;
}
