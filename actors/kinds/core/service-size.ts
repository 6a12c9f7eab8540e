// Limits how many nftables entries one Service creates on every node.

import type { Service } from 'kubernetes-types/core/v1.d.ts';
import { forbidden, type FieldError } from '../rules/field-errors.ts';

/** Each port is combined with each external IP and each source range. */
const COMBINATIONS_LIMIT = 20_000;

const SOURCE_RANGES_ANNOTATION = 'service.beta.kubernetes.io/load-balancer-source-ranges';

/** The load balancer source ranges. The annotation applies if the field is empty, as in Kubernetes. */
export function sourceRangeTexts(
  metadata: Service['metadata'],
  ranges: readonly string[] = [],
): readonly string[] {
  const annotated = metadata?.annotations?.[SOURCE_RANGES_ANNOTATION];
  return ranges.length > 0 ? ranges : (annotated?.match(/[^,\s]+/g) ?? []);
}

function combinationsOf({ metadata, spec }: Readonly<Service>): number {
  const { ports = [], externalIPs = [], loadBalancerSourceRanges } = spec ?? {};
  const sources = sourceRangeTexts(metadata, loadBalancerSourceRanges);
  return ports.length * (externalIPs.length + sources.length);
}

/** A stored Service that is above the limit may stay as large as it is. */
export function validateServiceSize(
  next: Readonly<Service>,
  old: Readonly<Service> = {},
): readonly FieldError[] {
  const count = combinationsOf(next);
  if (count <= Math.max(COMBINATIONS_LIMIT, combinationsOf(old))) return [];
  const detail = `ports times external IPs and source ranges give ${count} combinations, and the limit is ${COMBINATIONS_LIMIT}: list fewer, or use wider ranges`;
  return [forbidden('spec.ports', detail)];
}
