// Finds what a machine needs besides the common objects: for its own pods, and for the settings of its zone. Pure.

import type { SecretReference } from 'kubernetes-types/core/v1.d.ts';
import type { StoreView } from '../../../consensus/index.ts';
import { isObject } from '../../../runtime/index.ts';
import { isCustom } from '../../kinds/kinds.ts';
import type { KindId, Stored } from '../../kinds/kinds.ts';
import { controllerOf } from '../../kinds/meta/meta.ts';
import { claimNamesFor } from '../../kinds/pod/device-claims.ts';
import { selectorOfLabels } from '../../kinds/values/label-selectors.ts';
import { startReferences } from '../../node/containers/pod/pod-references.ts';
import {
  labelsOfNamespace,
  policiesOfCluster,
  policiesOfNamespace,
  traitsOf,
} from '../../node/routing/policies/policies-in-view.ts';
import { matchesOf } from '../../node/routing/policies/rule-matches.ts';
import type { PodSelection, TrafficPolicy } from '../../node/routing/policies/traffic-policy.ts';
import { isChosen } from '../../node/routing/policies/verdict.ts';
import { imageSettings } from '../../objects/images/image-settings.ts';
import { readClaimRecords } from '../../objects/ingress/claims.ts';
import { readIngressConfig } from '../../objects/ingress/nginx/zone-config.ts';
import { httpRoutes } from '../../objects/ingress/route-table.ts';
import type { ObjectView } from '../../objects/objects.ts';
import { isWithin } from '../../objects/routing/foreign-addresses.ts';
import { slicesOfService } from '../../objects/routing/service-slices.ts';
import { FRONT_PROXY } from '../../objects/routing/services/front-proxy.ts';
import { networkOf } from '../../objects/routing/zone-network.ts';
import { allocationKey } from '../../objects/scheduling/allocation.ts';
import { claimNamesOf } from '../../objects/storage/volume-claims.ts';
import { storeKey, storePrefix } from '../../objects/store/object-keys.ts';

export interface SliceSource {
  /** The keys as they are stored, with Secrets still encrypted. */
  readonly records: StoreView;
  readonly view: ObjectView;
}

/** What every machine needs. */
export interface ZoneNeeds {
  readonly keys: ReadonlySet<string>;
  /** The key prefixes of the parameters of admission policies. */
  readonly prefixes: readonly string[];
  /** The Services behind the ingress proxy, as NAMESPACE/NAME. */
  readonly backends: ReadonlySet<string>;
  /** The pods of those Services, by namespace. */
  readonly selections: ReadonlyMap<string, readonly PodSelection[]>;
  /** The uids and addresses in hand-written EndpointSlices, which may be those of pods. */
  readonly endpoints: ReadonlySet<string>;
}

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

const keyOf = (kind: KindId, namespace: string, name: string): string =>
  storeKey({ kind, namespace, name });

export function zoneNeeds({ records, view }: SliceSource): ZoneNeeds {
  const keys = new Set([keyOf('Secret', FRONT_PROXY.namespace, FRONT_PROXY.name)]);
  const { credentials, mirrorSecret } = imageSettings(records);
  for (const path of [credentials, mirrorSecret]) if (path) keys.add(storePrefix('Secret') + path);
  // The route table needs exactly what it reads.
  const get: ObjectView['get'] = (kind, namespace, name) => {
    keys.add(keyOf(kind, namespace, name));
    return view.get(kind, namespace, name);
  };
  const [claims, config] = [readClaimRecords(records), readIngressConfig(records)];
  const { hosts, fallback, streams } = httpRoutes({ ...view, get }, undefined, claims, config);
  const backends = new Set<string>();
  visit([hosts, fallback, streams], ({ namespace, service }) => {
    if (typeof namespace === 'string' && typeof service === 'string')
      backends.add(`${namespace}/${service}`);
  });
  const parameters = parameterKinds(view);
  for (const kind of parameters.filter(isCustom))
    keys.add(keyOf('CustomResourceDefinition', '', kind));
  const prefixes = parameters.map((kind) => storePrefix(kind));
  return { keys, prefixes, backends, ...podsBehindServices({ records, view }, backends) };
}

function parameterKinds(view: ObjectView): readonly KindId[] {
  const policies = [
    ...view.list('ValidatingAdmissionPolicy'),
    ...view.list('MutatingAdmissionPolicy'),
  ];
  const kinds = policies.flatMap(({ spec }) => {
    const { apiVersion = '', kind = '' } = spec?.paramKind ?? {};
    return view.kinds().ofReference(apiVersion, kind) ?? [];
  });
  return [...new Set(kinds)];
}

function podsBehindServices(
  { records, view }: SliceSource,
  backends: ReadonlySet<string>,
): Pick<ZoneNeeds, 'endpoints' | 'selections'> {
  const selections = new Map<string, PodSelection[]>();
  const endpoints = new Set<string>();
  const { pods } = networkOf(records);
  const services = [...backends].flatMap((path) => {
    const [namespace = '', name = ''] = path.split('/');
    return view.get('Service', namespace, name) ?? [];
  });
  for (const service of [...services, ...view.servicesMarked('selectorless')]) {
    const { namespace = '', name = '' } = service.metadata ?? {};
    if (hasSelector(service)) {
      const selection = {
        namespace,
        namespaces: [],
        pods: selectorOfLabels(service.spec!.selector) ?? [],
      };
      selections.set(namespace, [...(selections.get(namespace) ?? []), selection]);
    }
    for (const slice of slicesOfService(view, namespace, name).filter(isHandWritten)) {
      for (const { addresses, targetRef } of slice.endpoints) {
        if (targetRef?.uid !== undefined) endpoints.add(targetRef.uid);
        else for (const one of addresses) if (isWithin(pods, one)) endpoints.add(one);
      }
    }
  }
  return { selections, endpoints };
}

const hasSelector = ({ spec }: Stored<'Service'>): boolean =>
  Object.keys(spec?.selector ?? {}).length > 0;

/** The zone's own controller makes a Service the owner of its slices. */
export const isHandWritten = (slice: Stored<'EndpointSlice'>): boolean =>
  controllerOf(slice)?.kind !== 'Service';

export function nodeNeeds({ view }: SliceSource, node: string): NodeNeeds {
  const pods = view.podsOnNode(node);
  const keys = new Set([allocationKey(node), ...pods.flatMap((pod) => keysOfPod(view, pod))]);
  const policies = new Set(pods.flatMap((pod) => policiesOf(view, pod)));
  const selections = new Map(
    [...policies].flatMap(selectionsOf).map((one) => [JSON.stringify(one), one]),
  );
  const claims = pods.flatMap((pod) => {
    const namespace = pod.metadata?.namespace ?? '';
    const isShared = (name: string): boolean =>
      view
        .get('PersistentVolumeClaim', namespace, name)
        ?.spec?.accessModes?.some((mode) => mode.endsWith('Many')) === true;
    return claimNamesOf(pod)
      .filter(isShared)
      .map((name) => `${namespace}/${name}`);
  });
  return {
    node,
    keys,
    selections: [...selections.values()],
    claims: new Set(claims),
    hasIscsi: pods.some(hasIscsi),
  };
}

export const hasIscsi = ({ spec }: Stored<'Pod'>): boolean =>
  spec?.volumes?.some(({ iscsi }) => iscsi !== undefined) === true;

/** Whether `nodeNeeds` reads objects of this kind, besides pods, policies and namespaces. */
export const namesOtherKeys = (kind: KindId | undefined): boolean =>
  kind === 'ServiceAccount' || kind === 'PersistentVolumeClaim' || kind === 'PersistentVolume';

function keysOfPod(view: ObjectView, pod: Stored<'Pod'>): readonly string[] {
  const { namespace = '', name = '' } = pod.metadata ?? {};
  const { serviceAccountName = 'default', imagePullSecrets = [], volumes } = pod.spec ?? {};
  const account = view.get('ServiceAccount', namespace, serviceAccountName);
  const owner = controllerOf(pod);
  const keys = [
    keyOf('Pod', namespace, name),
    keyOf('ServiceAccount', namespace, serviceAccountName),
    ...[...startReferences(pod)].map((reference) => {
      const [kind, referred] = reference.split('/');
      return keyOf(kind as KindId, namespace, referred!);
    }),
    ...[...imagePullSecrets, ...(account?.imagePullSecrets ?? [])].map((one) =>
      keyOf('Secret', namespace, one.name ?? ''),
    ),
    ...claimNamesFor(pod).map((claim) => keyOf('ResourceClaim', namespace, claim)),
    // The archive of a pod's logs names the owner of its owner.
    ...(owner?.kind === 'ReplicaSet' || owner?.kind === 'Job'
      ? [keyOf(owner.kind, namespace, owner.name)]
      : []),
  ];
  const bound = claimNamesOf(pod).flatMap(
    (claim) => view.get('PersistentVolumeClaim', namespace, claim)?.spec?.volumeName ?? [],
  );
  keys.push(...bound.map((volume) => keyOf('PersistentVolume', '', volume)));
  visit(
    [volumes, bound.map((volume) => view.get('PersistentVolume', '', volume)?.spec)],
    (source) => {
      for (const [field, secret] of Object.entries(source)) {
        if (!/secretRef$/i.test(field) || !isObject(secret)) continue;
        const reference = secret as SecretReference;
        keys.push(keyOf('Secret', reference.namespace || namespace, reference.name ?? ''));
      }
    },
  );
  return keys;
}

function policiesOf(view: ObjectView, pod: Stored<'Pod'>): readonly TrafficPolicy[] {
  const namespace = pod.metadata?.namespace ?? '';
  const traits = traitsOf(pod, labelsOfNamespace(view, namespace));
  const policies = [...policiesOfCluster(view), ...policiesOfNamespace(view, namespace)];
  return traits === undefined ? [] : policies.filter(({ covers }) => isChosen(covers, traits));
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

/** Calls `visitor` for every object inside a value. */
function visit(value: unknown, visitor: (object: Readonly<Record<string, unknown>>) => void): void {
  if (isObject(value)) visitor(value);
  if (typeof value !== 'object' || value === null) return;
  for (const inner of Object.values(value)) visit(inner, visitor);
}
