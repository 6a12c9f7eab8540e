// Warns of ResourceQuotas whose quota for requests exceeds the quota for limits. Pure.

import type { ResourceQuota } from 'kubernetes-types/core/v1.d.ts';
import { formatQuantity, parseQuantity } from '../../values/quantity.ts';
import type { Warnings } from './deprecated-names.ts';

export function quotaWarnings({ spec }: Readonly<ResourceQuota>): Warnings {
  const hard: Readonly<Record<string, string>> = spec?.hard ?? {};
  return ['cpu', 'memory', 'storage', 'ephemeral-storage'].flatMap((name) => {
    // Only for `cpu` and `memory` does the bare resource name mean the requests.
    const isShort = hard[`requests.${name}`] === undefined && ['cpu', 'memory'].includes(name);
    const asked = isShort ? name : `requests.${name}`;
    const request = parseQuantity(hard[asked] ?? '');
    const limit = parseQuantity(hard[`limits.${name}`] ?? '');
    if (request === undefined || limit === undefined || request.nanos <= limit.nanos) return [];
    const [more, less] = [formatQuantity(request), formatQuantity(limit)];
    return [`ResourceQuota ${asked} (${more}) should be less than limits.${name} (${less})`];
  });
}
