// Allocates and releases a Service's addresses in the transaction that writes the Service.

import type { Service, ServiceSpec } from 'kubernetes-types/core/v1.d.ts';
import { SkeinError } from '../../../runtime/index.ts';
import type { KubernetesObject } from '../../kinds/kinds.ts';
import type { AllocationContext } from '../../objects/routing/service-addresses.ts';
import { allocateAddresses, releaseAddresses } from '../../objects/routing/service-addresses.ts';
import type { Exchange } from '../exchange.ts';
import { StatusError } from '../status.ts';
import type { Also } from './commit.ts';

export interface AddressedService {
  readonly object: KubernetesObject;
  readonly also: Also;
}

function contextOf({ gateway }: Exchange, { metadata }: Service): AllocationContext {
  return {
    view: gateway.store.view,
    isAlive: (uid) => gateway.objects.view.getByUid('Service', uid) !== undefined,
    uid: metadata?.uid ?? '',
    seed: `${metadata?.namespace ?? ''}/${metadata?.name ?? ''}`,
  };
}

function allocated(asked: ServiceSpec, context: AllocationContext) {
  try {
    return allocateAddresses(asked, context);
  } catch (error) {
    if (!(error instanceof SkeinError)) throw error;
    const { message } = error;
    const field = String(error.details['field']);
    throw new StatusError(422, 'Invalid', `Service is invalid: ${field}: ${message}`, {
      kind: 'Service',
      causes: [{ reason: 'FieldValueInvalid', field, message }],
    });
  }
}

/** Allocates the Service's addresses and ports, and releases the ones that only `old` used. Throws 422. */
export function addressChanges(
  exchange: Exchange,
  service: Service,
  old: Service | undefined,
): AddressedService {
  const context = contextOf(exchange, service);
  const asked: ServiceSpec = service.spec ?? {};
  const { spec, allocation } = allocated(asked, context);
  const released = releaseAddresses(old?.spec, spec, context);
  return {
    object: { ...service, spec } as KubernetesObject,
    also: {
      compare: [...allocation.compare, ...released.compare],
      success: [...allocation.success, ...released.success],
    },
  };
}

/** Releases everything that a deleted Service had. */
export const addressRelease = (exchange: Exchange, service: Service): Also =>
  releaseAddresses(service.spec, undefined, contextOf(exchange, service));
