// Follows the logs of several pods at once, including new pods and restarted containers.
//
//   pods, watched --a container has started--> its log, line by line, until the container ends

import type { Client } from '../../client/client.ts';
import { asFailure, isForbidden, refused } from '../../shell/failure.ts';
import { pathOf, type Resource } from '../../client/resources.ts';
import { watchFrom, type ApiObject } from '../../client/watch.ts';
import { withQuery } from '../../client/api/collection.ts';
import type { ContainerStatus, PodStatus } from 'kubernetes-types/core/v1.d.ts';
import { collectionOf } from '../../client/any-kind.ts';

/** The most logs that are followed at once, since each log needs its own request. */
const LOGS_LIMIT = 100;

export interface Following {
  readonly client: Client;
  readonly pods: Resource;
  /** The empty name stands for all namespaces. */
  readonly namespaces: readonly string[];
  readonly labelSelector: string | undefined;
  readonly container: string | undefined;
  readonly isWanted: (pod: ApiObject) => boolean;
  /** The query parameters that select how much of the existing logs is printed first. */
  readonly begin: Readonly<Record<string, string | number | undefined>>;
  readonly hasTime: boolean;
  readonly interrupted: AbortSignal;
  /** Called for each line, without its line feed. */
  readonly print: (pod: ApiObject, container: string, line: Buffer) => void;
  readonly note: (sentence: string) => void;
}

/** The containers that have started. */
function startedIn(pod: ApiObject): readonly ContainerStatus[] {
  const { initContainerStatuses, containerStatuses } = (pod.status ?? {}) as PodStatus;
  return [...(initContainerStatuses ?? []), ...(containerStatuses ?? [])].filter(
    ({ state }) => state?.running !== undefined || state?.terminated !== undefined,
  );
}

async function* linesIn(stream: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let held: Buffer = Buffer.alloc(0);
  for await (const chunk of stream) {
    held = Buffer.concat([held, chunk]);
    for (let end = held.indexOf(10); end !== -1; end = held.indexOf(10)) {
      yield held.subarray(0, end);
      held = held.subarray(end + 1);
    }
  }
  if (held.length > 0) yield held;
}

/** Follows the logs of the matching pods until interrupted. */
export async function followPods(following: Following): Promise<void> {
  const { client, pods, namespaces, note, print } = following;
  const failed = new AbortController();
  const interrupted = AbortSignal.any([following.interrupted, failed.signal]);
  const known = new Set<string>();
  let open = 0;
  const follow = async (pod: ApiObject, name: string, isNew: boolean): Promise<void> => {
    const { metadata = {} } = pod;
    const path = withQuery(pathOf(pods, metadata.namespace ?? '', metadata.name, 'log'), {
      container: name,
      follow: true,
      timestamps: following.hasTime,
      ...(isNew ? {} : following.begin),
    });
    open++;
    try {
      const stream = await client.stream({ path, accept: '*/*' }, interrupted);
      // The stream may be aborted after it was read completely.
      stream.on('error', () => undefined);
      for await (const line of linesIn(stream)) print(pod, name, line);
    } catch (error) {
      if (interrupted.aborted) return;
      note(
        `The log stream of ${metadata.name}/${name} was interrupted: ${asFailure(error).message}`,
      );
    } finally {
      open--;
    }
  };
  const take = (pod: ApiObject, isNew: boolean): void => {
    if (!following.isWanted(pod)) return;
    for (const { name, restartCount = 0 } of startedIn(pod)) {
      const key = [pod.metadata?.uid, name, restartCount].join('/');
      if (known.has(key) || (following.container ?? name) !== name) continue;
      known.add(key);
      if (open >= LOGS_LIMIT) {
        throw refused(
          `Cannot follow more than ${LOGS_LIMIT} containers at once: select fewer with -l.`,
        );
      }
      void follow(pod, name, isNew);
    }
  };
  const query = { labelSelector: following.labelSelector };
  const followIn = async (namespace: string): Promise<void> => {
    const collection = collectionOf(client, pods, namespace);
    const list = await collection.listing({ query });
    for (const pod of list.items) take(pod, false);
    const pathAt = (resourceVersion: string): string =>
      collection.path(undefined, { query: { ...query, resourceVersion, watch: true } });
    const { resourceVersion = '' } = list.metadata ?? {};
    const events = watchFrom(client, pathAt, 'application/json', resourceVersion, interrupted);
    for await (const { type, object } of events) if (type !== 'DELETED') take(object, true);
  };
  let left = namespaces.length;
  const skipIfForbidden = (namespace: string, error: unknown): void => {
    if (isForbidden(error) && --left > 0)
      return note(`Not following namespace ${namespace}: ${asFailure(error).message}`);
    failed.abort();
    throw error;
  };
  await Promise.all(
    namespaces.map((namespace) =>
      followIn(namespace).catch((error: unknown) => skipIfForbidden(namespace, error)),
    ),
  );
}
