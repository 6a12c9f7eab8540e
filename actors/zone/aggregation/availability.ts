// Computes the `Available` condition of an APIService. Pure.

import type { Result } from '../../../runtime/index.ts';
import type { APIService } from '../../kinds/apiregistration/api-service-fields.ts';
import { AVAILABLE } from '../../kinds/apiregistration/api-service.ts';
import { findCondition, withCondition } from '../../kinds/meta/conditions.ts';
import type { ServiceResponse } from '../../objects/routing/services/service-client.ts';

export interface AvailabilityVerdict {
  readonly status: 'True' | 'False';
  readonly reason: string;
  readonly message: string;
}

export const LOCAL: AvailabilityVerdict = {
  status: 'True',
  reason: 'Local',
  message: 'Local APIServices are always available',
};

export function verdictOn(path: string, response: Result<ServiceResponse>): AvailabilityVerdict {
  const failed = (message: string, reason = 'FailedDiscoveryCheck'): AvailabilityVerdict => ({
    status: 'False',
    reason,
    message,
  });
  if (response.ok) {
    const { status } = response.value;
    return status >= 200 && status < 300
      ? { status: 'True', reason: 'Passed', message: 'all checks passed' }
      : failed(`bad status from ${path}: ${status}`);
  }
  const { message, details } = response.error;
  // The backend lookup has a more precise reason why there is no pod behind the Service.
  return typeof details['reason'] === 'string'
    ? failed(message, details['reason'])
    : failed(`failing or missing response from ${path}: ${message}`);
}

/**
 * The object with the verdict; the same object if nothing changed. A new message alone is no change, since it may
 * differ each time.
 */
export function withAvailability(
  service: Readonly<APIService>,
  verdict: AvailabilityVerdict,
  now: string,
): Readonly<APIService> {
  const known = service.status?.conditions ?? [];
  const before = findCondition(known, AVAILABLE);
  if (before?.status === verdict.status && before.reason === verdict.reason) return service;
  const conditions = withCondition(known, { type: AVAILABLE, ...verdict }, now);
  return { ...service, status: { conditions: [...conditions] } };
}
