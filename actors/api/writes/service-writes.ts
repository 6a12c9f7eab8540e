// Allocates and releases a Service's addresses in the transaction that writes the Service.

import type { Service } from 'kubernetes-types/core/v1.d.ts';
import { SkeinError } from '../../../runtime/index.ts';
import type { KubernetesObject } from '../../kinds/kinds.ts';
import type { AllocationContext } from '../../objects/routing/service-addresses.ts';
import { allocationContext } from '../../objects/routing/service-addresses.ts';
import { allocateService, releaseService } from '../../objects/routing/service-allocation.ts';
import type { Exchange } from '../exchange.ts';
import { StatusError } from '../status.ts';
import type { Also } from './commit.ts';

export interface AddressedService {
  readonly object: KubernetesObject;
  readonly also: Also;
}

const contextOf = ({ gateway }: Exchange, service: Service): AllocationContext =>
  allocationContext(gateway.store.view, gateway.objects.view, service);

/** Allocates the Service's addresses and ports, and releases the ones that only `old` used. Throws 422. */
export function addressChanges(
  exchange: Exchange,
  service: Service,
  old: Service | undefined,
): AddressedService {
  try {
    const { object, ...also } = allocateService(service, old, contextOf(exchange, service));
    return { object, also };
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

/** Releases everything that a deleted Service had. */
export const addressRelease = (exchange: Exchange, service: Service): Also =>
  releaseService(service, contextOf(exchange, service));
