// Finds the EndpointSlices of a Service.

import type { ObjectChange, ObjectView } from '../objects.ts';
import type { KubernetesObject, Stored } from '../../kinds/kinds.ts';
import { selectorOfLabels } from '../../kinds/values/label-selectors.ts';

/** The label with the name of a slice's Service. */
export const SERVICE_LABEL = 'kubernetes.io/service-name';

/** The Service of a slice, as NAMESPACE/NAME; empty for a slice without one. */
export function serviceOfSlice({ metadata }: KubernetesObject): readonly string[] {
  const service = metadata?.labels?.[SERVICE_LABEL];
  return service === undefined ? [] : [`${metadata?.namespace}/${service}`];
}

/** The Services that a change of a Service or a slice affects, as NAMESPACE/NAME. */
export const servicesOfChange = ({
  kind,
  key,
  object,
  previous,
}: ObjectChange): readonly string[] =>
  kind === 'Service'
    ? [`${key.namespace}/${key.name}`]
    : [object, previous].flatMap((slice) => (slice === undefined ? [] : serviceOfSlice(slice)));

/** Whether connections to a Service may be routed to this pod, according to the store. */
export const isPodServed = (view: Pick<ObjectView, 'listLeadingTo'>, uid: string): boolean =>
  view
    .listLeadingTo('EndpointSlice', { pod: uid })
    .some(({ endpoints }) =>
      endpoints.some(
        ({ conditions, targetRef }) =>
          targetRef?.uid === uid && conditions?.ready !== false && conditions?.serving !== false,
      ),
    );

/** All slices of a Service, whoever manages them. */
export const slicesOfService = (
  view: Pick<ObjectView, 'listSelected'>,
  namespace: string,
  service: string,
): readonly Stored<'EndpointSlice'>[] =>
  view.listSelected('EndpointSlice', namespace, selectorOfLabels({ [SERVICE_LABEL]: service }));
