// ReferenceGrants: an object may refer to another namespace only if that namespace grants it. Pure.

import type { ObjectView } from '../../objects.ts';
import { GATEWAY_GROUP, listGateway } from './gateway-kinds.ts';

export interface Referrer {
  readonly kind: string;
  readonly namespace: string;
}

export function mayRefer(
  view: Pick<ObjectView, 'list'>,
  { kind, namespace }: Referrer,
  to: { readonly kind: 'Service' | 'Secret'; readonly namespace: string; readonly name: string },
): boolean {
  if (namespace === to.namespace) return true;
  return listGateway(view, 'ReferenceGrant', to.namespace).some(
    ({ spec }) =>
      spec.from.some(
        (one) => one.group === GATEWAY_GROUP && one.kind === kind && one.namespace === namespace,
      ) &&
      spec.to.some(
        (one) => one.group === '' && one.kind === to.kind && (one.name ?? to.name) === to.name,
      ),
  );
}
