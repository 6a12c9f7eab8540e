// The label selector index: finds the objects that a selector matches, and the objects whose selector matches given
// labels.
//
//   labelled objects     are indexed by each label
//   selecting objects    are indexed by the rarest label that their selector requires
//   Services and slices  are indexed by the nodes, pods and addresses that they route to, and by DNS aliases

import type { Labels, Selector } from '../../kinds/values/label-selectors.ts';
import { selectorOf, selectorOfLabels } from '../../kinds/values/label-selectors.ts';
import type { KindId, KubernetesObject, ObjectKey, Stored } from '../../kinds/kinds.ts';
import { dnsAliasesOf, sharedNetworksIn } from '../../kinds/core/service-annotations.ts';
import { hash32 } from '../../kinds/values/stable-hash.ts';
import { canonicalAddress } from '../../values/cidr.ts';
import { createHashIndex } from './hash-index.ts';
import { createTermIndex } from './term-index.ts';

/** The kinds that are indexed by their labels. */
export type LabelledKind = 'Pod' | 'ReplicaSet' | 'EndpointSlice';

/** The kinds that are indexed by their selectors. */
export type SelectingKind =
  | 'Service'
  | 'ReplicaSet'
  | 'ReplicationController'
  | 'DaemonSet'
  | 'Deployment'
  | 'Job'
  | 'PodDisruptionBudget';

/** The kinds that are indexed by their routing targets. */
export type RoutingKind = 'Service' | 'EndpointSlice';

/** A routing target of a Service or a slice: the uid of a pod, the name of a node, an address, or ALIAS.NAMESPACE. */
export type RoutingTarget =
  | { readonly pod: string }
  | { readonly node: string }
  | { readonly address: string }
  | { readonly dnsAlias: string }
  /** `NAME NETWORK` */
  | { readonly sharedName: string }
  /** The namespace of a Service that is on a shared network. */
  | { readonly sharedFrom: string };

export interface SelectionIndex {
  readonly put: (at: string, key: ObjectKey, object: Stored<KindId>) => void;
  readonly delete: (at: string) => void;
  /** The store keys of candidates, which include all matching objects. Undefined when every object may match. */
  readonly selected: (
    kind: LabelledKind,
    namespace: string,
    selector: Selector,
  ) => readonly string[] | undefined;
  /** The store keys of candidates, which include all objects whose selector matches. */
  readonly selecting: (kind: SelectingKind, namespace: string, labels: Labels) => readonly string[];
  /** The store keys of candidates, which include all objects for which `leadsTo` holds. */
  readonly leadingTo: (kind: RoutingKind, target: RoutingTarget) => readonly string[];
}

/** The kinds whose selector is a plain map of labels. */
type PlainlySelecting = 'Service' | 'ReplicationController';

/** The selector of an object; undefined when it matches nothing. */
export function ownSelector(kind: SelectingKind, object: KubernetesObject): Selector | undefined {
  return kind === 'Service' || kind === 'ReplicationController'
    ? selectorOfLabels((object as Stored<PlainlySelecting>).spec?.selector)
    : selectorOf((object as Stored<Exclude<SelectingKind, PlainlySelecting>>).spec?.selector);
}

const labelled: ReadonlySet<KindId> = new Set<LabelledKind>(['Pod', 'ReplicaSet', 'EndpointSlice']);
const selecting: ReadonlySet<KindId> = new Set<SelectingKind>([
  'Service',
  'ReplicaSet',
  'ReplicationController',
  'DaemonSet',
  'Deployment',
  'Job',
  'PodDisruptionBudget',
]);

const labelTerm = (kind: KindId, namespace: string, label: string, value: string): string =>
  `${kind}/${namespace}/${label}=${value}`;

/** The index term for selectors that require no specific label value, and so may match any object. */
const anyTerm = (kind: KindId, namespace: string): string => `${kind}/${namespace}/`;

/** A hash, because the texts of 150,000 endpoints would take 50 MB. V8 stores a signed 32-bit integer inline. */
const targetTerm = (target: RoutingTarget): number => hash32(Object.values(target).join()) | 0;

function sharedTargetsOf(service: Stored<'Service'>): readonly RoutingTarget[] {
  const networks = sharedNetworksIn(service);
  if (networks.length === 0) return [];
  const names = [service.metadata.name, ...dnsAliasesOf(service)];
  return [
    { sharedFrom: service.metadata.namespace },
    ...networks.flatMap((network) => names.map((name) => ({ sharedName: `${name} ${network}` }))),
  ];
}

function targetsOf(kind: RoutingKind, object: Stored<KindId>): readonly RoutingTarget[] {
  if (kind === 'Service') {
    const { clusterIP = '', clusterIPs = [clusterIP] } = (object as Stored<'Service'>).spec ?? {};
    // `None` is not an address, and an IPv6 address can be written in several ways.
    const addresses = clusterIPs.flatMap((text) => {
      const address = canonicalAddress(text);
      return address === undefined ? [] : [{ address }];
    });
    const aliases = dnsAliasesOf(object as Stored<'Service'>).map((alias) => ({
      dnsAlias: `${alias}.${object.metadata.namespace}`,
    }));
    return [...addresses, ...aliases, ...sharedTargetsOf(object as Stored<'Service'>)];
  }
  return ((object as Stored<'EndpointSlice'>).endpoints ?? []).flatMap(
    ({ addresses, nodeName, targetRef }) => [
      ...(addresses ?? []).map((address) => ({ address })),
      ...(nodeName === undefined ? [] : [{ node: nodeName }]),
      ...(targetRef?.uid === undefined ? [] : [{ pod: targetRef.uid }]),
    ],
  );
}

export function leadsTo(
  kind: RoutingKind,
  object: Stored<RoutingKind>,
  target: RoutingTarget,
): boolean {
  const [[field, name]] = Object.entries(target) as [[string, string]];
  return targetsOf(kind, object).some(
    (one: Readonly<Record<string, string>>) => one[field] === name,
  );
}

export function createSelectionIndex(): SelectionIndex {
  const labels = createTermIndex();
  const selectors = createTermIndex();
  const targets = { Service: createHashIndex(), EndpointSlice: createHashIndex() };

  /** The terms of the requirement with the fewest keys. Every matching object has one of these terms. */
  const rarest = (
    index: typeof labels,
    kind: KindId,
    namespace: string,
    selector: Selector,
  ): readonly string[] | undefined => {
    let found: readonly string[] | undefined;
    let fewest = Infinity;
    for (const { key, operator, values } of selector) {
      if (operator !== 'in') continue;
      const terms = [...new Set(values)].map((value) => labelTerm(kind, namespace, key, value));
      const count = terms.reduce((sum, term) => sum + index.count(term), 0);
      if (count >= fewest) continue;
      found = terms;
      fewest = count;
    }
    return found;
  };

  return {
    put: (at, { kind, namespace }, object) => {
      if (labelled.has(kind)) {
        const own = Object.entries(object.metadata.labels ?? {});
        labels.put(
          at,
          own.map(([label, value]) => labelTerm(kind, namespace, label, value)),
        );
      }
      if (selecting.has(kind)) {
        // The object itself must not count when the rarest label is chosen.
        selectors.delete(at);
        const selector = ownSelector(kind as SelectingKind, object);
        const any = [anyTerm(kind, namespace)];
        if (selector !== undefined) {
          selectors.put(at, rarest(selectors, kind, namespace, selector) ?? any);
        }
      }
      if (kind === 'Service' || kind === 'EndpointSlice')
        targets[kind].put(at, targetsOf(kind, object).map(targetTerm));
    },
    delete: (at) => {
      for (const index of [labels, selectors, ...Object.values(targets)]) index.delete(at);
    },
    selected: (kind, namespace, selector) =>
      rarest(labels, kind, namespace, selector)?.flatMap((term) => [...labels.keysOf(term)]),
    selecting: (kind, namespace, given) => [
      ...selectors.keysOf(anyTerm(kind, namespace)),
      ...Object.entries(given).flatMap(([label, value]) => [
        ...selectors.keysOf(labelTerm(kind, namespace, label, value)),
      ]),
    ],
    leadingTo: (kind, target) => targets[kind].keysOf(targetTerm(target)),
  };
}
