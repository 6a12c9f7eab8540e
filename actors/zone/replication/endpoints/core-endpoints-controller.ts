// The Endpoints controller: copies each Service's EndpointSlices into its Endpoints object.

import { randomUuid } from '../../../../runtime/index.ts';
import type { Controller, Moment, Plan } from '../../duties/controller.ts';
import { NO_PLAN, parseWorkKey, workKey, workKeys } from '../../duties/controller.ts';
import { selectorOfLabels } from '../../../kinds/values/label-selectors.ts';
import { timestamp } from '../../../kinds/meta/meta.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { SERVICE_LABEL } from '../../../objects/routing/service-slices.ts';
import { sameJson } from '../../../kinds/values/canonical-json.ts';
import { endpointsOf } from './core-endpoints.ts';
import { isApiService } from './api-endpoints-controller.ts';
import { slicesOf } from './endpoints-controller.ts';

const MANAGED = { 'endpoints.kubernetes.io/managed-by': 'endpoint-controller' };
const [[MANAGED_LABEL, MANAGER]] = Object.entries(MANAGED) as [[string, string]];

const OVER_CAPACITY = 'endpoints.kubernetes.io/over-capacity';

/** Whether this controller created the Endpoints, and not a user. */
export const isManagedByController = ({ metadata }: Stored<'Endpoints'>): boolean =>
  metadata.labels?.[MANAGED_LABEL] === MANAGER;

const hasEndpoints = ({ metadata, spec }: Stored<'Service'>): boolean =>
  metadata.deletionTimestamp === undefined &&
  spec?.type !== 'ExternalName' &&
  (selectorOfLabels(spec?.selector) !== undefined || isApiService(metadata));

/** `old`, updated from the Service and its slices. */
function endpointsFor(
  view: ObjectView,
  { metadata, spec }: Stored<'Service'>,
  old: Stored<'Endpoints'> | undefined,
  moment: Moment,
): Stored<'Endpoints'> {
  const { name, namespace, labels } = metadata;
  const slices = slicesOf(view, namespace, name);
  const [main] = spec?.ipFamilies ?? [];
  // As in Kubernetes, Endpoints cover one IP family only.
  const ofMain = slices.filter(({ addressType }) => addressType === main);
  const { subsets, isTruncated } = endpointsOf(ofMain.length === 0 ? slices : ofMain);
  const { [OVER_CAPACITY]: _, ...others } = old?.metadata.annotations ?? {};
  const annotations = isTruncated ? { ...others, [OVER_CAPACITY]: 'truncated' } : others;
  const made = { uid: randomUuid(moment.random), creationTimestamp: timestamp(moment.nowMs) };
  return {
    apiVersion: 'v1',
    kind: 'Endpoints',
    metadata: {
      ...(old?.metadata ?? { name, namespace, ...made }),
      labels: { ...labels, ...MANAGED },
      ...(Object.keys(annotations).length === 0 ? {} : { annotations }),
    },
    ...(subsets.length === 0 ? {} : { subsets: [...subsets] }),
  };
}

/** Reconciles one Service. */
export function reconcileCoreEndpoints(view: ObjectView, key: string, moment: Moment): Plan {
  const { namespace, name } = parseWorkKey(key);
  const service = view.get('Service', namespace, name);
  const old = view.get('Endpoints', namespace, name);
  if (service === undefined || !hasEndpoints(service)) {
    // Without a selector, the Endpoints are managed by somebody else.
    if (old === undefined || !isManagedByController(old)) return NO_PLAN;
    return { writes: [{ type: 'delete', kind: 'Endpoints', object: old }] };
  }
  const object = endpointsFor(view, service, old, moment);
  if (old === undefined) return { writes: [{ type: 'create', kind: 'Endpoints', object }] };
  if (sameJson(object, old)) return NO_PLAN;
  return { writes: [{ type: 'update', kind: 'Endpoints', object }] };
}

export const coreEndpointsController: Controller = {
  name: 'core-endpoints',
  writes: { Endpoints: ['create', 'update', 'delete'] },
  kinds: ['Service', 'EndpointSlice', 'Endpoints'],
  keysOf: ({ kind, key, object, previous }) => {
    if (kind !== 'EndpointSlice') return [workKey(key.namespace, key.name)];
    const service = (object ?? previous)?.metadata.labels?.[SERVICE_LABEL];
    return service === undefined ? [] : [workKey(key.namespace, service)];
  },
  allKeys: (view) => workKeys(view, 'Service', 'Endpoints'),
  reconcile: reconcileCoreEndpoints,
};
