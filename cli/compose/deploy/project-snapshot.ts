// Reads all objects of a project in one round trip, and answers the next reads from that.
//
// A deployment has many steps that read the same few lists. Each would cost a round trip to a distant cluster.

import type { KubeObject } from '../translate/context.ts';
import type { ProjectRequests } from './project-requests.ts';

/** Also ends a wait that polls without calling `forget`. */
const AGE_LIMIT_MS = 2_000;
/** No controller changes another object of a project because one of these was written. */
const PASSIVE_KINDS: readonly string[] = ['ConfigMap', 'Secret', 'Lease'];

export interface ProjectSnapshot {
  /** Starts reading the project. `list` and `get` use that for two seconds, or until a write may have outdated it. */
  readonly prefetch: () => void;
  /** For a caller that waits for a change, or has written through another client. */
  readonly forget: () => void;
}

type Named = Pick<KubeObject, 'kind'>;

export function withSnapshot(
  requests: ProjectRequests,
  kinds: readonly string[],
): ProjectRequests & ProjectSnapshot {
  const { clock } = requests.client;
  const lists = new Map<string, Promise<readonly KubeObject[]>>();
  let readMs = 0;

  function read(kind: string): void {
    const items = requests.list(kind);
    // The failure is reported to whoever needs this kind.
    items.catch(() => undefined);
    lists.set(kind, items);
  }

  function listOf(kind: string): Promise<readonly KubeObject[]> | undefined {
    if (clock.monotonicMs() - readMs > AGE_LIMIT_MS) lists.clear();
    return lists.get(kind);
  }

  async function write<T>({ kind }: Named, request: () => Promise<T>): Promise<T> {
    if (!PASSIVE_KINDS.includes(kind)) lists.clear();
    const wasRead = lists.delete(kind);
    const result = await request();
    if (wasRead && lists.size > 0) read(kind);
    return result;
  }

  return {
    ...requests,
    prefetch: () => {
      if (listOf(kinds[0]!) !== undefined) return;
      readMs = clock.monotonicMs();
      for (const kind of kinds) read(kind);
    },
    forget: () => lists.clear(),
    list: async <T>(kind: string, labels: Readonly<Record<string, string>> = {}) => {
      const items = await listOf(kind);
      const matches = ({ metadata }: KubeObject): boolean =>
        Object.entries(labels).every(([key, value]) => metadata.labels?.[key] === value);
      return items === undefined ? requests.list<T>(kind, labels) : (items.filter(matches) as T[]);
    },
    get: async <T>(kind: string, name: string) => {
      const items = await listOf(kind)?.catch(() => undefined);
      // An object without the project's label is in no list.
      const listed = items?.find(({ metadata }) => metadata.name === name) as T | undefined;
      return listed ?? requests.get<T>(kind, name);
    },
    apply: (object) => write(object, () => requests.apply(object)),
    create: (object) => write(object, () => requests.create(object)),
    replace: (object) => write(object, () => requests.replace(object)),
    patch: (object, body) => write(object, () => requests.patch(object, body)),
    remove: (object) => write(object, () => requests.remove(object)),
  };
}
