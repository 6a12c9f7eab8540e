// Copies a user's own Endpoints, for a Service without a selector, into EndpointSlices: only these are served.

import type { EndpointSubset } from 'kubernetes-types/core/v1.d.ts';
import type { Controller, Moment, Plan } from '../../duties/controller.ts';
import { parseWorkKey, workKey, workKeys } from '../../duties/controller.ts';
import { burstOf } from '../../duties/plan-size.ts';
import { selectorOfLabels } from '../../../kinds/values/label-selectors.ts';
import { isIpv4, withoutLeadingZeros } from '../../../values/ip-addresses.ts';
import type { KubernetesObject, Stored } from '../../../kinds/kinds.ts';
import { controllerReference } from '../../../kinds/meta/owner-reference.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { SERVICE_LABEL, slicesOfService } from '../../../objects/routing/service-slices.ts';
import { isManagedByController } from './core-endpoints-controller.ts';
import type { Backend } from './endpoint.ts';
import { MANAGED_BY_LABEL, removals, slicingPlan } from './endpoints-controller.ts';

const MANAGER = 'endpointslicemirroring-controller.k8s.io';

/** Users who write the slices themselves set this label. */
const SKIP_LABEL = 'endpointslice.kubernetes.io/skip-mirror';

/** Old clients use Endpoints objects with this annotation for leader elections. They contain no addresses to serve. */
const LEADER_ANNOTATION = 'control-plane.alpha.kubernetes.io/leader';

const isOwn = ({ metadata }: KubernetesObject): boolean =>
  metadata?.labels?.[MANAGED_BY_LABEL] === MANAGER;

const isMirrored = ({ metadata }: Stored<'Endpoints'>): boolean =>
  metadata.deletionTimestamp === undefined &&
  metadata.labels?.[SKIP_LABEL] !== 'true' &&
  metadata.annotations?.[LEADER_ANNOTATION] === undefined;

/** Only IPv4 addresses are mirrored. */
function backendsOf({ addresses, notReadyAddresses, ports }: EndpointSubset): readonly Backend[] {
  const slicePorts = (ports ?? []).map(({ name = '', port, protocol = 'TCP', appProtocol }) => ({
    name,
    port,
    protocol,
    ...(appProtocol === undefined ? {} : { appProtocol }),
  }));
  const all = [
    ...(addresses ?? []).map((address) => ({ address, ready: true })),
    ...(notReadyAddresses ?? []).map((address) => ({ address, ready: false })),
  ];
  return all.flatMap(({ address: { ip, ...others }, ready }) => {
    const endpoint = { addresses: [withoutLeadingZeros(ip)], conditions: { ready }, ...others };
    return isIpv4(endpoint.addresses[0]!) ? [{ endpoint, ports: slicePorts }] : [];
  });
}

/** The plan for the Endpoints of one Service. */
export function reconcileMirror(view: ObjectView, key: string, moment: Moment): Plan {
  const { namespace, name } = parseWorkKey(key);
  const service = view.get('Service', namespace, name);
  const hasSelector = selectorOfLabels(service?.spec?.selector) !== undefined;
  const endpoints = hasSelector ? undefined : view.get('Endpoints', namespace, name);
  const slices = slicesOfService(view, namespace, name).filter(isOwn);
  const isManual =
    service !== undefined && endpoints !== undefined && !isManagedByController(endpoints);
  if (!isManual || !isMirrored(endpoints)) return burstOf(removals(slices));
  const owner = {
    reference: controllerReference('Endpoints', endpoints),
    namespace,
    name,
    labels: { ...endpoints.metadata.labels, [SERVICE_LABEL]: name, [MANAGED_BY_LABEL]: MANAGER },
  };
  return slicingPlan(owner, slices, (endpoints.subsets ?? []).flatMap(backendsOf), moment);
}

/** The Service of a slice, from its label. */
const keyOf = ({ metadata }: KubernetesObject): string =>
  workKey(metadata?.namespace, metadata?.labels?.[SERVICE_LABEL]);

export const mirroringController: Controller = {
  name: 'endpoints-mirroring',
  writes: { EndpointSlice: ['create', 'update', 'delete'] },
  kinds: ['Service', 'Endpoints', 'EndpointSlice'],
  keysOf: ({ kind, key, object, previous }) => {
    if (kind !== 'EndpointSlice') return [workKey(key.namespace, key.name)];
    return [object ?? previous ?? {}].filter(isOwn).map(keyOf);
  },
  *allKeys(view) {
    yield* workKeys(view, 'Service');
    const own = selectorOfLabels({ [MANAGED_BY_LABEL]: MANAGER });
    for (const { name } of view.keys('Namespace')) {
      yield* view.listSelected('EndpointSlice', name, own).map(keyOf);
    }
  },
  reconcile: reconcileMirror,
};
