// Finds a backend pod for a Service port, for peers that call servers in the cluster. Pure.

import type { Random } from '../../../../runtime/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import type { ObjectView } from '../../objects.ts';
import type { PodTarget } from '../../containers/pod-streams.ts';
import { slicesOfService } from '../service-slices.ts';

export interface ServicePortRef {
  readonly namespace: string;
  readonly name: string;
  readonly port: number;
}

export interface Backend {
  readonly target: PodTarget;
  readonly port: number;
}

/** Why there is no backend, with the reason that Kubernetes uses in conditions. */
export interface BackendProblem {
  readonly reason:
    | 'ServiceNotFound'
    | 'ServicePortError'
    | 'EndpointsNotFound'
    | 'MissingEndpoints';
  readonly message: string;
}

/**
 * The ready pods of these EndpointSlices that listen on the port with this name; the name is '' for an unnamed port.
 */
export const readyBackends = (
  slices: readonly Stored<'EndpointSlice'>[],
  portName: string,
): readonly Backend[] =>
  slices.flatMap((slice) => {
    const port = slice.ports?.find((known) => (known.name ?? '') === portName)?.port;
    if (port === undefined) return [];
    return slice.endpoints.flatMap(({ conditions, nodeName, targetRef }) =>
      conditions?.ready === false || nodeName === undefined || targetRef?.uid === undefined
        ? []
        : [{ target: { node: nodeName, uid: targetRef.uid }, port }],
    );
  });

/** All ready pods behind the port. */
export function backendsOf(
  view: Pick<ObjectView, 'get' | 'listSelected'>,
  { namespace, name, port: number }: ServicePortRef,
): readonly Backend[] | BackendProblem {
  const service = view.get('Service', namespace, name);
  const which = `service/${name} in ${JSON.stringify(namespace)}`;
  if (service === undefined) {
    return { reason: 'ServiceNotFound', message: `${which} is not present` };
  }
  const port = service.spec?.ports?.find((one) => one.port === number);
  if (port === undefined) {
    return { reason: 'ServicePortError', message: `${which} is not listening on port ${number}` };
  }
  const slices = slicesOfService(view, namespace, name);
  if (slices.length === 0) {
    return { reason: 'EndpointsNotFound', message: `cannot find endpointslices for ${which}` };
  }
  const portName = port.name ?? '';
  const ready = readyBackends(slices, portName);
  if (ready.length > 0) return ready;
  const message = `endpointslices for ${which} have no addresses with port name ${JSON.stringify(portName)}`;
  return { reason: 'MissingEndpoints', message };
}

/** Chooses a ready backend at random. */
export function chooseBackend(
  view: Pick<ObjectView, 'get' | 'listSelected'>,
  target: ServicePortRef,
  random: Random,
): Backend | BackendProblem {
  const found = backendsOf(view, target);
  return 'reason' in found ? found : found[random.integer(found.length)]!;
}
