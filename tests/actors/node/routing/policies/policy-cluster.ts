// The pods of the cases as a peer's store has them.

import type { KindId, KubernetesObject } from '../../../../../actors/kinds/kinds.ts';
import { withAcceptedNames } from '../../../../../actors/kinds/custom/accepted-names.ts';
import { CLUSTER_POLICY } from '../../../../../actors/node/routing/policies/policies-in-view.ts';
import { clusterPolicyDefinition } from '../../../../../actors/zone/routing/policies/cluster-policy-definition.ts';
import type { Objects } from '../../../../../actors/objects/objects.ts';
import { storeKey } from '../../../../../actors/objects/store/object-keys.ts';
import { createObjects } from '../../../../../actors/objects/store/object-store.ts';
import { createMemoryStore, type MemoryStore } from '../../../objects/memory-store.ts';
import { people, type AnyPolicy, type Person } from './policy-cases.ts';

/** As the store names it. */
export const kindOf = ({ metadata }: KubernetesObject): KindId =>
  metadata?.namespace === undefined ? CLUSTER_POLICY : 'NetworkPolicy';

export interface PolicyCluster extends Objects {
  readonly put: (kind: KindId, object: KubernetesObject) => void;
  readonly drop: (kind: KindId, object: KubernetesObject) => void;
  readonly store: MemoryStore;
}

const MORE = { more: 'yes' };

const namespaceOf = (name: string, labels: object = {}): KubernetesObject => ({
  metadata: { name, labels: { space: name, 'kubernetes.io/metadata.name': name, ...labels } },
});

/** Only these namespaces and pods have the label, as in a moment of a case. */
export function label({ put }: PolicyCluster, labelled: readonly string[] = []): void {
  for (const name of ['x', 'y', 'z'])
    put('Namespace', namespaceOf(name, labelled.includes(name) ? MORE : {}));
  for (const person of people) {
    const isMeant = labelled.includes(`${person.namespace}/${person.name}`);
    put('Pod', podOf(person, isMeant ? MORE : {}));
  }
}

export const podOf = (
  { namespace, name, uid, address, web }: Person,
  labels: object = {},
): KubernetesObject =>
  ({
    metadata: { namespace, name, uid, labels: { pod: name, ...labels } },
    spec: {
      nodeName: 'here',
      containers: [{ name: 'main', ports: [{ name: 'web', containerPort: web }] }],
    },
    status: { phase: 'Running', podIP: address, podIPs: [{ ip: address }] },
  }) as KubernetesObject;

export function createPolicyCluster(policies: readonly AnyPolicy[]): PolicyCluster {
  const store = createMemoryStore();
  const keyOf = (kind: KindId, { metadata }: KubernetesObject): string =>
    storeKey({ kind, namespace: metadata?.namespace ?? '', name: metadata?.name ?? '' });
  const put = (kind: KindId, object: KubernetesObject): void =>
    void store.apply({
      compare: [],
      success: [{ type: 'put', key: keyOf(kind, object), value: JSON.stringify(object) }],
      failure: [],
    });
  for (const name of ['x', 'y', 'z']) put('Namespace', namespaceOf(name));
  for (const person of people) put('Pod', podOf(person));
  put(
    'CustomResourceDefinition',
    withAcceptedNames(clusterPolicyDefinition, [], '2026-01-01T00:00:00Z'),
  );
  for (const policy of policies) put(kindOf(policy), policy);
  return {
    ...createObjects(store),
    store,
    put,
    drop: (kind, object) =>
      void store.apply({
        compare: [],
        success: [{ type: 'delete', key: keyOf(kind, object) }],
        failure: [],
      }),
  };
}
