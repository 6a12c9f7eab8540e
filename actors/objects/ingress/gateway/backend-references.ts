// Resolves the backendRefs of Gateway routes to Services, and reports invalid references. Pure.

import type { ObjectView } from '../../objects.ts';
import type { HttpBackend } from '../http-routes.ts';
import type { BackendReference, RouteKind } from './gateway-kinds.ts';
import type { ConditionReason } from './gateway-listeners.ts';
import { mayRefer } from './reference-grants.ts';

export interface FoundBackend {
  readonly backend: HttpBackend;
  /** The backend speaks HTTP/2 without TLS (h2c). */
  readonly isHttp2: boolean;
}

export function backendOf(
  { group = '', kind = 'Service', name, namespace, port, weight = 1 }: BackendReference,
  from: RouteKind,
  own: string,
  view: Pick<ObjectView, 'get' | 'list'>,
): FoundBackend | ConditionReason {
  if (group !== '' || kind !== 'Service') {
    return { reason: 'InvalidKind', message: `${kind} ${name} is not a Service` };
  }
  const targetNamespace = namespace ?? own;
  if (!mayRefer(view, { kind: from, namespace: own }, { kind, namespace: targetNamespace, name })) {
    const message = `no ReferenceGrant in ${targetNamespace} lets ${from}s of ${own} use Service ${name}`;
    return { reason: 'RefNotPermitted', message };
  }
  const service = view.get('Service', targetNamespace, name);
  const found = service?.spec?.ports?.find((one) => one.port === port);
  if (found === undefined) {
    const what =
      service === undefined ? `Service ${targetNamespace}/${name}` : `port ${port} of ${name}`;
    return { reason: 'BackendNotFound', message: `there is no ${what}` };
  }
  const isHttp2 = found.appProtocol === 'kubernetes.io/h2c';
  return {
    backend: { namespace: targetNamespace, service: name, port: found.port, weight },
    isHttp2,
  };
}
