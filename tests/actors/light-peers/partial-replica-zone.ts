// A store, and the feed and slice of one light peer, without a network.

import {
  createPartialReplica,
  type PartialReplica,
  type UpdateRow,
} from '../../../consensus/index.ts';
import type { KindId } from '../../../actors/kinds/kinds.ts';
import { storeKey } from '../../../actors/objects/store/object-keys.ts';
import { createObjects } from '../../../actors/objects/store/object-store.ts';
import { createPartialReplicaChanges } from '../../../actors/light-peers/partial-replica-changes.ts';
import {
  createPartialReplicaFeed,
  type PartialReplicaFeed,
} from '../../../actors/light-peers/partial-replica-feed.ts';
import { createMemoryStore, type MemoryStore } from '../objects/memory-store.ts';
import { sliceDifferences } from './partial-replica-oracle.ts';

export const NODE = 'here';

export interface SlicedZone {
  readonly store: MemoryStore;
  readonly slice: PartialReplica;
  /** `path` is NAMESPACE/NAME or NAME. The uid is the kind and the path. Without fields, the object is deleted. */
  readonly put: (kind: KindId, path: string, fields: Fields | undefined) => void;
  /** Takes one step of the feed, and returns whether it finished an update. */
  readonly step: () => boolean;
  /** Finishes an update, and returns its rows. */
  readonly update: () => readonly UpdateRow[];
  readonly disconnect: () => void;
  /** Adds another light peer, for whose sake the full peer keeps following the store. */
  readonly addNeighbour: () => void;
  /** How many keys and objects the full peer has read. */
  readonly reads: () => number;
  readonly holds: (kind: KindId, path: string) => boolean;
  readonly differences: () => readonly string[];
}

type Fields = Readonly<Record<string, unknown>> & { readonly metadata?: object };

function keyOf(
  kind: KindId,
  path: string,
): { readonly key: string; readonly namespace: string; readonly name: string } {
  const [name = '', namespace = ''] = path.split('/').toReversed();
  return { key: storeKey({ kind, namespace, name }), namespace, name };
}

export function createSlicedZone(node = NODE): SlicedZone {
  const store = createMemoryStore({ isBlank: true });
  const { view } = createObjects(store);
  let keysRead = 0;
  const get: MemoryStore['view']['get'] = (key) => (keysRead++, store.view.get(key));
  const changes = createPartialReplicaChanges({ ...store, view: { ...store.view, get } }, view);
  const slice = createPartialReplica();
  let feed: PartialReplicaFeed | undefined;
  let isComplete = false;
  let rows: UpdateRow[] = [];

  const connect = (): PartialReplicaFeed => {
    const keys = [...slice.entries()].filter(({ isCommon }) => !isCommon).map(({ kv }) => kv.key);
    const held = slice.position() && { revision: slice.view.revision(), keys };
    const opened = createPartialReplicaFeed({
      store,
      changes,
      node,
      held,
      due: () => {},
      ended: () => {},
    });
    [rows, isComplete] = [[], opened.isComplete];
    return opened;
  };
  const step = (): readonly UpdateRow[] | undefined => {
    const stepped = (feed ??= connect()).step();
    rows.push(...stepped.rows);
    if (!stepped.isDone) return undefined;
    slice.apply(rows, {
      position: { epoch: 1, revision: store.view.revision(), version: '' },
      isComplete,
    });
    isComplete = false;
    return rows.splice(0);
  };
  return {
    store,
    slice,
    put: (kind, path, fields) => {
      const { key, namespace, name } = keyOf(kind, path);
      const metadata = {
        name,
        uid: `${kind}/${path}`,
        ...(namespace && { namespace }),
        ...fields?.metadata,
      };
      const value = JSON.stringify({ kind, ...fields, metadata });
      store.apply({
        compare: [],
        success: [fields ? { type: 'put', key, value } : { type: 'delete', key }],
      });
    },
    step: () => step() !== undefined,
    update: () => {
      for (;;) {
        const sent = step();
        if (sent !== undefined) return sent;
      }
    },
    disconnect: () => {
      feed?.close();
      feed = undefined;
    },
    addNeighbour: () =>
      void changes.listen({ node: 'neighbour', keyChanged() {}, needsChanged() {}, ended() {} }),
    reads: () => keysRead + view.objectsRead(),
    holds: (kind, path) => slice.view.get(keyOf(kind, path).key) !== undefined,
    differences: () => sliceDifferences(slice.view, store.view, node),
  };
}

export const podOn = (
  nodeName: string,
  app: string,
  spec: object = {},
  podIP = '10.64.0.2',
): Fields => ({
  metadata: { labels: { app } },
  spec: { nodeName, containers: [{ name: 'main', image: 'image' }], ...spec },
  status: { phase: 'Running', podIP },
});

export const serviceOf = (app: string | undefined, spec: object = {}): Fields => ({
  spec: {
    clusterIP: '10.96.0.9',
    ports: [{ port: 80 }],
    ...(app && { selector: { app } }),
    ...spec,
  },
});

/** A slice of the zone's own controller, with ready pods of these numbers, of which those below 6 are on `NODE`. */
export const endpointsOf = (service: string, from: number, count: number): Fields => ({
  metadata: {
    labels: { 'kubernetes.io/service-name': service },
    ownerReferences: [{ kind: 'Service', name: service, uid: service, controller: true }],
  },
  addressType: 'IPv4',
  ports: [{ port: 80 }],
  endpoints: Array.from({ length: count }, (_, i) => ({
    addresses: [`10.65.${(from + i) >> 8}.${(from + i) & 255}`],
    nodeName: from + i < 6 ? NODE : `other-${from + i}`,
    conditions: { ready: true },
    targetRef: { kind: 'Pod', uid: `${service}-${from + i}` },
  })),
});

export const policyOf = (app: string, from: object): Fields => ({
  spec: {
    podSelector: { matchLabels: { app } },
    policyTypes: ['Ingress'],
    ingress: [{ from: [from] }],
  },
});

export function ingressOf(service: string, secretName: string): Fields {
  const backend = { service: { name: service, port: { number: 80 } } };
  const rule = {
    host: `${service}.example`,
    http: { paths: [{ path: '/', pathType: 'Prefix', backend }] },
  };
  return {
    spec: { ingressClassName: 'skein', tls: [{ hosts: [rule.host], secretName }], rules: [rule] },
  };
}

export const INGRESS_CLASS_FIELDS: Fields = { spec: { controller: 'skein.dev/ingress' } };
