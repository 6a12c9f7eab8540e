// Finds what a machine needs for its own pods. Pure.

import type { SecretReference } from 'kubernetes-types/core/v1.d.ts';
import type { KeyValue } from '../../consensus/index.ts';
import { isObject } from '../../runtime/index.ts';
import type { KindId, Stored } from '../kinds/kinds.ts';
import { controllerOf } from '../kinds/meta/meta.ts';
import { claimNamesFor } from '../kinds/pod/device-claims.ts';
import { startReferences } from '../node/containers/pod/pod-references.ts';
import {
  labelsOfNamespace,
  policiesOfCluster,
  policiesOfNamespace,
  traitsOf,
} from '../node/routing/policies/policies-in-view.ts';
import { matchesOf } from '../node/routing/policies/rule-matches.ts';
import type { PodSelection, TrafficPolicy } from '../node/routing/policies/traffic-policy.ts';
import { isChosen, type PodTraits } from '../node/routing/policies/verdict.ts';
import type { ObjectView } from '../objects/objects.ts';
import { allocationKey } from '../objects/scheduling/allocation.ts';
import { claimNamesOf } from '../objects/storage/volume-claims.ts';
import { keyOf, visit, type PartialReplicaSource } from './zone-needs.ts';

/** What one machine needs for its pods. */
export interface NodeNeeds {
  readonly node: string;
  readonly keys: ReadonlySet<string>;
  /** The pods that the network policies of its pods name. */
  readonly selections: readonly PodSelection[];
  /** The claims that its pods may share with pods elsewhere, as NAMESPACE/NAME. */
  readonly claims: ReadonlySet<string>;
  /** Whether a pod has an inline iSCSI volume, which no pod elsewhere may write at the same time. */
  readonly hasIscsi: boolean;
}

/** What follows from a pod alone. */
interface PodSummary {
  readonly namespace: string;
  readonly keys: readonly string[];
  readonly account: string;
  readonly claims: readonly string[];
  readonly hasIscsi: boolean;
  /** Without the labels of the namespace. */
  readonly traits: PodTraits | undefined;
}

/** Cached, so that a change of one pod or policy does not parse all other pods of the node. */
const summaries = new WeakMap<KeyValue, PodSummary>();

export function nodeNeeds({ view }: PartialReplicaSource, node: string): NodeNeeds {
  const pods = view.textsOnNode(node).map((kv) => {
    if (!summaries.has(kv)) summaries.set(kv, summaryOf(view.parsed<'Pod'>(kv)));
    return summaries.get(kv)!;
  });
  // Keys are listed whether or not their objects exist, so that a Secret that is created after its pod is sent too.
  const keys = new Set([allocationKey(node)]);
  const accounts = new Set<string>();
  const claims = new Set<string>();
  const add = (more: readonly string[]): void => more.forEach((key) => keys.add(key));
  for (const pod of pods) {
    const { namespace } = pod;
    add(pod.keys);
    const accountKey = keyOf('ServiceAccount', namespace, pod.account);
    if (!accounts.has(accountKey)) {
      accounts.add(accountKey);
      const account = view.get('ServiceAccount', namespace, pod.account);
      add([accountKey, ...pullSecretKeys(namespace, account)]);
    }
    for (const name of pod.claims) {
      const { accessModes, volumeName } =
        view.get('PersistentVolumeClaim', namespace, name)?.spec ?? {};
      // Only such a claim can be in use on other nodes at the same time. Any entry in `claims` makes the feed examine
      // every write of every pod, so other claims are left out.
      if (accessModes?.some((mode) => mode.endsWith('Many'))) claims.add(`${namespace}/${name}`);
      if (volumeName === undefined) continue;
      const volume = view.get('PersistentVolume', '', volumeName);
      add([
        keyOf('PersistentVolume', '', volumeName),
        ...volumeSecretKeys(namespace, volume?.spec),
      ]);
    }
  }
  const selections = new Map(
    [...policiesOf(view, pods)].flatMap(selectionsOf).map((one) => [JSON.stringify(one), one]),
  );
  return {
    node,
    keys,
    selections: [...selections.values()],
    claims,
    hasIscsi: pods.some((pod) => pod.hasIscsi),
  };
}

export const hasIscsi = ({ spec }: Stored<'Pod'>): boolean =>
  spec?.volumes?.some(({ iscsi }) => iscsi !== undefined) === true;

/**
 * Whether `nodeNeeds` reads objects of this kind, besides pods, policies and namespaces. A kind that it reads and that
 * is missing here would leave the needs outdated until a pod of the node changes.
 */
export const namesOtherKeys = (kind: KindId | undefined): boolean =>
  kind === 'ServiceAccount' || kind === 'PersistentVolumeClaim' || kind === 'PersistentVolume';

function summaryOf(pod: Stored<'Pod'>): PodSummary {
  const { namespace, name } = pod.metadata;
  const owner = controllerOf(pod);
  const keys = [
    keyOf('Pod', namespace, name),
    ...[...startReferences(pod)].map((reference) => {
      const [kind, referred] = reference.split('/');
      return keyOf(kind as KindId, namespace, referred!);
    }),
    ...pullSecretKeys(namespace, pod.spec),
    ...volumeSecretKeys(namespace, pod.spec?.volumes),
    ...claimNamesFor(pod).map((claim) => keyOf('ResourceClaim', namespace, claim)),
    // The archive of a pod's logs names the owner of its owner.
    ...(owner?.kind === 'ReplicaSet' || owner?.kind === 'Job'
      ? [keyOf(owner.kind, namespace, owner.name)]
      : []),
  ];
  return {
    namespace,
    keys,
    account: pod.spec?.serviceAccountName ?? 'default',
    claims: claimNamesOf(pod),
    hasIscsi: hasIscsi(pod),
    traits: traitsOf(pod, {}),
  };
}

const pullSecretKeys = (
  namespace: string,
  { imagePullSecrets = [] }: Pick<Stored<'ServiceAccount'>, 'imagePullSecrets'> = {},
): readonly string[] => imagePullSecrets.map(({ name = '' }) => keyOf('Secret', namespace, name));

function volumeSecretKeys(namespace: string, sources: unknown): readonly string[] {
  const keys: string[] = [];
  visit(sources, (source) => {
    for (const [field, secret] of Object.entries(source)) {
      if (!/secretRef$/i.test(field) || !isObject(secret)) continue;
      const reference = secret as SecretReference;
      keys.push(keyOf('Secret', reference.namespace || namespace, reference.name ?? ''));
    }
  });
  return keys;
}

function policiesOf(view: ObjectView, pods: readonly PodSummary[]): ReadonlySet<TrafficPolicy> {
  const ofCluster = policiesOfCluster(view);
  const covering = new Set<TrafficPolicy>();
  for (const namespace of new Set(pods.map((pod) => pod.namespace))) {
    const policies = [...ofCluster, ...policiesOfNamespace(view, namespace)];
    if (policies.length === 0) continue;
    const namespaceLabels = labelsOfNamespace(view, namespace);
    for (const { traits } of pods) {
      if (traits?.namespace !== namespace) continue;
      const pod = { ...traits, namespaceLabels };
      for (const policy of policies) if (isChosen(policy.covers, pod)) covering.add(policy);
    }
  }
  return covering;
}

/** The selectors of the nftables sets that a policy needs. */
const selectionsOf = (policy: TrafficPolicy): readonly PodSelection[] =>
  (['in', 'out'] as const)
    .flatMap((direction) =>
      (policy[direction] ?? []).flatMap((rule) =>
        (['ip', 'ip6'] as const).flatMap((family) =>
          matchesOf(rule, direction, family, policy.covers),
        ),
      ),
    )
    .flatMap(({ sets }) => sets.flatMap((set) => ('choices' in set ? set.choices : [])));
