// Watches objects: a list, then its events, continued when the stream ends.
//
//   list --> stream --(ended, broken)--> stream from the last version
//     ^         └--(410: the version is no longer kept)--┐
//     └---------------------------------------------------┘

import type { IncomingMessage } from 'node:http';
import type { Client } from './client.ts';
import { delay, repeatUntilAborted } from './command-ports.ts';
import { asFailure, CommandFailure, refused, isOutage } from '../shell/failure.ts';
import { pathOf, type Resource } from './resources.ts';
import { type ListOf, withQuery } from './api/collection.ts';
import type { CommonSpec, CommonStatus } from './common-fields.ts';

/** The fields that are read from any object. */
export interface ApiObject {
  readonly apiVersion?: string;
  readonly kind?: string;
  readonly metadata?: {
    readonly name?: string;
    readonly namespace?: string;
    readonly uid?: string;
    readonly resourceVersion?: string;
    readonly generation?: number;
    readonly creationTimestamp?: string;
    readonly deletionTimestamp?: string;
    readonly finalizers?: readonly string[];
    readonly labels?: Readonly<Record<string, string>>;
    readonly annotations?: Readonly<Record<string, string>>;
    readonly ownerReferences?: readonly {
      readonly kind: string;
      readonly name: string;
      readonly uid: string;
      readonly controller?: boolean;
    }[];
  };
  readonly spec?: CommonSpec;
  readonly status?: CommonStatus;
}

export type ApiList<T = ApiObject> = ListOf<T>;

export interface WatchEvent {
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED' | 'BOOKMARK' | 'ERROR';
  readonly object: ApiObject & { readonly code?: number; readonly message?: string };
}

/** The pause between two attempts to open a stream. */
const RETRY_MS = 300;
/** How often a long wait says what holds it up, if that has changed. */
const NOTE_INTERVAL_MS = 5_000;

/** How often a watch checks that its peer still responds, and how long that may take. */
const PROBE_INTERVAL_MS = 15_000;

/** What the finalizers of Kubernetes wait for. */
const AWAITED: Readonly<Record<string, string>> = {
  'kubernetes.io/pvc-protection': 'a pod still uses the claim',
  'kubernetes.io/pv-protection': 'a claim is still bound to the volume',
  foregroundDeletion: 'its dependents are still there',
};

/** Returns the lines that are not empty, until the stream ends or breaks. */
export async function* linesOf(response: IncomingMessage): AsyncGenerator<string> {
  response.setEncoding('utf8');
  let rest = '';
  try {
    for await (const chunk of response as AsyncIterable<string>) {
      const lines = (rest + chunk).split('\n');
      rest = lines.pop() ?? '';
      for (const line of lines) if (line !== '') yield line;
    }
  } catch (error) {
    // After a broken connection, the caller continues from the last version, so only other errors are thrown.
    if ((error as NodeJS.ErrnoException).code === undefined) throw error;
  }
}

/** A paused peer or a lost machine keeps the connection open and sends nothing, just as when nothing changes. */
async function endIfUnreachable(
  client: Client,
  response: IncomingMessage,
  intervalMs: number,
  signal: AbortSignal,
): Promise<void> {
  const peer = client.peer();
  try {
    while (client.peer() === peer) {
      await delay(client.clock, intervalMs, signal);
      const probe = { path: '/version', timeoutMs: intervalMs, isOfOwnZone: true };
      (await client.answer(probe, signal)).resume();
    }
  } catch (error) {
    if (signal.aborted) return;
    client.note(`${asFailure(error).message} Still trying.`);
  }
  response.socket?.destroy();
}

/** The events of one stream, until the server ends it. Throws errors of the request, and the server's ERROR event. */
export async function* watchOnce(
  client: Client,
  path: string,
  accept: string,
  signal: AbortSignal,
  probeIntervalMs = PROBE_INTERVAL_MS,
): AsyncGenerator<WatchEvent> {
  const response = await client.stream({ path, accept }, signal);
  const ended = new AbortController();
  response.once('close', () => ended.abort());
  void endIfUnreachable(client, response, probeIntervalMs, ended.signal);
  for await (const line of linesOf(response)) {
    const event = JSON.parse(line) as WatchEvent;
    if (event.type === 'ERROR') {
      const { message = 'the watch failed', code = 0 } = event.object;
      throw refused(message, { code, reason: code === 410 ? 'Expired' : '' });
    }
    yield event;
  }
}

const isExpired = (error: unknown): boolean =>
  error instanceof CommandFailure && error.status?.code === 410;

export interface UntilOptions {
  readonly resource: Resource;
  readonly namespace: string;
  readonly name: string;
  readonly timeoutMs: number;
  readonly interrupted: AbortSignal;
}

/**
 * Waits until `isDone` returns true for the object, or for undefined when it does not exist. Continues over ended
 * streams and changes of peer. Throws after the time limit; `what` completes "timed out after 30 s waiting for …".
 */
export async function waitUntil(
  client: Client,
  { resource, namespace, name, timeoutMs, interrupted }: UntilOptions,
  isDone: (object: ApiObject | undefined) => boolean,
  what: string,
): Promise<void> {
  const ended = new AbortController();
  const { signal } = ended;
  const end = (): void => ended.abort();
  const deadline = client.clock.setTimer(timeoutMs, end);
  interrupted.addEventListener('abort', end);
  if (interrupted.aborted) end();
  const fieldSelector = `metadata.name=${name}`;
  const collection = pathOf(resource, namespace);
  let obstacle: string | undefined;
  let noted: string | undefined;
  const isOver = (object: ApiObject | undefined): boolean => {
    obstacle = deletionObstacle(object);
    return isDone(object);
  };
  void repeatUntilAborted(client.clock, NOTE_INTERVAL_MS, signal, () => {
    if (obstacle !== undefined && obstacle !== noted)
      client.note(`Waiting for ${what}. ${obstacle}`);
    noted = obstacle;
  });
  try {
    while (!signal.aborted) {
      try {
        const list = await client.json<ApiList>({ path: withQuery(collection, { fieldSelector }) });
        if (isOver(list.items[0])) return;
        const resourceVersion = list.metadata?.resourceVersion;
        const path = withQuery(collection, { fieldSelector, resourceVersion, watch: true });
        for await (const { type, object } of watchOnce(client, path, 'application/json', signal)) {
          if (type !== 'BOOKMARK' && isOver(type === 'DELETED' ? undefined : object)) return;
        }
      } catch (error) {
        if (signal.aborted) break;
        if (isOutage(error)) obstacle = asFailure(error).message;
        else if (!isExpired(error)) throw asFailure(error);
      }
      await delay(client.clock, RETRY_MS, signal).catch(() => undefined);
    }
  } finally {
    deadline.cancel();
    interrupted.removeEventListener('abort', end);
    end();
  }
  if (interrupted.aborted) throw refused('Interrupted.');
  const timedOut = `Timed out after ${Math.ceil(timeoutMs / 1_000)} s waiting for ${what}.`;
  throw refused(obstacle === undefined ? timedOut : `${timedOut} ${obstacle}`);
}

/** Why an object that was deleted still exists, as a sentence. Undefined if it was not deleted. */
export function deletionObstacle(object: ApiObject | undefined): string | undefined {
  const { deletionTimestamp, finalizers = [], name = '' } = object?.metadata ?? {};
  if (deletionTimestamp === undefined) return undefined;
  if (finalizers.length > 0) {
    const named = finalizers.map((one) =>
      Object.hasOwn(AWAITED, one) ? `${one} (${AWAITED[one]})` : one,
    );
    return `It is held by the finalizer ${named.join(', ')}.`;
  }
  const node = object?.spec?.nodeName;
  return typeof node === 'string'
    ? `Node ${node} has not stopped it yet. Its grace period ends at ${deletionTimestamp}; after that, \`skein why pod/${name}\` says why.`
    : 'Its content is still being deleted.';
}

/** Returns events of `collection` after `resourceVersion` until interrupted, and resumes ended streams. */
export async function* watchFrom(
  client: Client,
  pathAt: (resourceVersion: string) => string,
  accept: string,
  resourceVersion: string,
  interrupted: AbortSignal,
): AsyncGenerator<WatchEvent> {
  let version = resourceVersion;
  while (!interrupted.aborted) {
    try {
      for await (const event of watchOnce(client, pathAt(version), accept, interrupted)) {
        version = versionOf(event.object) ?? version;
        if (event.type !== 'BOOKMARK') yield event;
      }
    } catch (error) {
      if (interrupted.aborted) return;
      if (!isOutage(error) && !isExpired(error)) throw error;
      if (isExpired(error)) version = '';
      else client.note(`${asFailure(error).message} Still trying.`);
    }
    await delay(client.clock, RETRY_MS, interrupted).catch(() => undefined);
  }
}

/** The resourceVersion of an event; a Table has it in its metadata or in its row. */
function versionOf(object: ApiObject): string | undefined {
  const { rows } = object as { readonly rows?: readonly { readonly object?: ApiObject }[] };
  return rows?.at(-1)?.object?.metadata?.resourceVersion ?? object.metadata?.resourceVersion;
}
