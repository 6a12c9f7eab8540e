// The EndpointSlice controller, for every Service with a selector.

import type { Endpoint } from 'kubernetes-types/discovery/v1.d.ts';
import type { OwnerReference } from 'kubernetes-types/meta/v1.d.ts';
import { randomUuid } from '../../../../runtime/index.ts';
import type { Controller, Moment, Plan } from '../../duties/controller.ts';
import {
  keysSelecting,
  NO_PLAN,
  parseWorkKey,
  workKey,
  workKeys,
} from '../../duties/controller.ts';
import { burstOf } from '../../duties/plan-size.ts';
import { selectorOfLabels } from '../../../kinds/values/label-selectors.ts';
import { generatedName, randomNameSuffix, timestamp } from '../../../kinds/meta/meta.ts';
import { controllerReference } from '../../../kinds/meta/owner-reference.ts';
import { familyOf, type IpFamily } from '../../../objects/routing/range-rules.ts';
import type { ObjectChange, ObjectView, ObjectWrite } from '../../../objects/objects.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { SERVICE_LABEL, slicesOfService } from '../../../objects/routing/service-slices.ts';
import { sameJson } from '../../../kinds/values/canonical-json.ts';
import { addressesFor, backendOf, type Backend } from './endpoint.ts';
import { sliceEndpoints, type Slicing } from './slicing.ts';

export const MANAGED_BY_LABEL = 'endpointslice.kubernetes.io/managed-by';
const HEADLESS_LABEL = 'service.kubernetes.io/headless';

/** Other programs recognise the slices of this controller by this name, which Kubernetes uses too. */
const MANAGER = 'endpointslice-controller.k8s.io';

/** The manager name in slices that were stored at format level 1. The controller relabels them. */
const FORMER_MANAGER = 'endpoints.skein.dev';

const managerOf = ({ metadata }: Stored<'EndpointSlice'>): string | undefined =>
  metadata.labels?.[MANAGED_BY_LABEL];

/** The slices that are managed for this Service. */
export const slicesOf = (view: ObjectView, namespace: string, service: string) =>
  slicesOfService(view, namespace, service).filter((slice) =>
    [MANAGER, FORMER_MANAGER].includes(managerOf(slice) ?? ''),
  );

/** The object that owns the slices, and the name and labels for them. */
export interface SliceOwner {
  readonly reference: OwnerReference;
  readonly namespace: string;
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
}

/** Makes a Service the owner of its slices. */
export function serviceAsOwner(service: Stored<'Service'>): SliceOwner {
  const { name, namespace, labels } = service.metadata;
  return {
    reference: controllerReference('Service', service),
    namespace,
    name,
    labels: {
      ...labels,
      [SERVICE_LABEL]: name,
      [MANAGED_BY_LABEL]: MANAGER,
      ...(service.spec?.clusterIP === 'None' ? { [HEADLESS_LABEL]: '' } : {}),
    },
  };
}

function newSlice(
  { reference, namespace, name, labels }: SliceOwner,
  { ports, endpoints }: Slicing['create'][number],
  addressType: IpFamily,
  moment: Moment,
): Stored<'EndpointSlice'> {
  const generateName = `${name}-`;
  return {
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: {
      name: generatedName(generateName, randomNameSuffix(moment.random)),
      generateName,
      namespace,
      uid: randomUuid(moment.random),
      creationTimestamp: timestamp(moment.nowMs),
      generation: 1,
      labels: { ...labels },
      ownerReferences: [reference],
    },
    addressType,
    endpoints: [...endpoints],
    ports: [...ports],
  };
}

/** Slices whose labels differ from those of their owner. */
function relabelled(
  { labels }: SliceOwner,
  slices: readonly Stored<'EndpointSlice'>[],
  slicing: Slicing,
): readonly Stored<'EndpointSlice'>[] {
  const names = new Set(
    [...slicing.update, ...slicing.remove].map(({ metadata }) => metadata.name),
  );
  const rest = slices.filter((slice) => {
    return !names.has(slice.metadata.name) && !sameJson(slice.metadata.labels, labels);
  });
  return [...slicing.update, ...rest].map((slice) => ({
    ...slice,
    metadata: {
      ...slice.metadata,
      labels: { ...labels },
      generation: (slice.metadata.generation ?? 0) + 1,
    },
  }));
}

export const removals = (gone: readonly Stored<'EndpointSlice'>[]): ObjectWrite[] =>
  gone.map((object) => ({ type: 'delete', kind: 'EndpointSlice', object }));

/** Reconciles one Service. */
function reconcileEndpoints(view: ObjectView, key: string, moment: Moment): Plan {
  const { namespace, name } = parseWorkKey(key);
  const service = view.get('Service', namespace, name);
  const slices = slicesOf(view, namespace, name);
  const isGone = service === undefined || service.metadata.deletionTimestamp !== undefined;
  if (isGone || service.spec?.type === 'ExternalName') {
    return burstOf(removals(slices));
  }
  const selector = selectorOfLabels(service.spec?.selector);
  // Without a selector, the slices are managed by somebody else.
  if (selector === undefined) return NO_PLAN;
  const backends = view.listSelected('Pod', namespace, selector).flatMap((pod) => {
    const node = view.get('Node', '', pod.spec?.nodeName ?? '');
    return addressesFor(service, pod).flatMap(
      (address) => backendOf(service, pod, node, address) ?? [],
    );
  });
  return slicingPlan(serviceAsOwner(service), slices, backends, moment);
}

const typeOf = ({ addresses }: Endpoint): IpFamily => familyOf(addresses[0] ?? '');

/** The plan after which the slices of this owner contain exactly these backends, in slices for each IP family. */
export function slicingPlan(
  owner: SliceOwner,
  slices: readonly Stored<'EndpointSlice'>[],
  backends: readonly Backend[],
  moment: Moment,
): Plan {
  const found = new Set(backends.map(({ endpoint }) => typeOf(endpoint)));
  const types: readonly IpFamily[] = found.size === 0 ? ['IPv4'] : [...found];
  const writes = types.flatMap((type) =>
    slicingWrites(
      owner,
      type,
      slices.filter(({ addressType }) => addressType === type),
      backends.filter(({ endpoint }) => typeOf(endpoint) === type),
      moment,
    ),
  );
  const others = slices.filter(({ addressType }) => !types.some((type) => type === addressType));
  return burstOf([...writes, ...removals(others)]);
}

function slicingWrites(
  owner: SliceOwner,
  type: IpFamily,
  slices: readonly Stored<'EndpointSlice'>[],
  backends: readonly Backend[],
  moment: Moment,
): readonly ObjectWrite[] {
  const slicing = sliceEndpoints(slices, backends);
  return [
    ...relabelled(owner, slices, slicing).map((object) => ({
      type: 'update' as const,
      kind: 'EndpointSlice' as const,
      object,
    })),
    ...slicing.create.map((contents) => ({
      type: 'create' as const,
      kind: 'EndpointSlice' as const,
      object: newSlice(owner, contents, type, moment),
    })),
    ...removals(slicing.remove),
  ];
}

/** The fields of a pod that affect its endpoint; other changes are ignored. */
function endpointFacts(pod: ObjectChange<'Pod'>['object']): unknown {
  return (
    pod && [
      pod.metadata.labels,
      pod.metadata.deletionTimestamp !== undefined,
      pod.spec?.nodeName,
      pod.spec?.hostname,
      pod.status?.podIP,
      pod.status?.podIPs,
      pod.status?.phase,
      pod.status?.conditions?.find(({ type }) => type === 'Ready')?.status,
    ]
  );
}

function keysOfPod(change: ObjectChange<'Pod'>, view: ObjectView): readonly string[] {
  const { object, previous } = change;
  if (sameJson(endpointFacts(object), endpointFacts(previous))) return [];
  return keysSelecting('Service', change.key.namespace, [object, previous], view);
}

function keysOf(change: ObjectChange, view: ObjectView): readonly string[] {
  const { namespace, name } = change.key;
  if (change.kind === 'Pod') return keysOfPod(change as ObjectChange<'Pod'>, view);
  if (change.kind === 'Service') return [workKey(namespace, name)];
  const labels = (change.object ?? change.previous)?.metadata.labels ?? {};
  const service = labels[SERVICE_LABEL];
  return service === undefined ? [] : [workKey(namespace, service)];
}

export const endpointsController: Controller = {
  name: 'endpoints',
  writes: { EndpointSlice: ['create', 'update', 'delete'] },
  kinds: ['Service', 'Pod', 'EndpointSlice'],
  keysOf,
  allKeys: (view) => workKeys(view, 'Service'),
  reconcile: reconcileEndpoints,
};
