// Decides a Service's IP families, from what it requests and what the zone has. Pure.

import type { ServiceSpec } from 'kubernetes-types/core/v1.d.ts';
import { SkeinError } from '../../../runtime/index.ts';
import { familyOf, type IpFamily } from './range-rules.ts';

export type Families = Required<Pick<ServiceSpec, 'ipFamilies' | 'ipFamilyPolicy'>>;

/** An error about a field, in the words of Kubernetes. */
export const refuse = (field: string, message: string): SkeinError =>
  new SkeinError('invalid', message, { field });

const OTHER = { IPv4: 'IPv6', IPv6: 'IPv4' } as const;

/** The cluster IPs that the Service requests or already has. */
export const requestedAddresses = ({
  clusterIP = '',
  clusterIPs,
}: ServiceSpec): readonly string[] => clusterIPs ?? (clusterIP === '' ? [] : [clusterIP]);

/**
 * `known` lists the zone's families, the primary one first. A headless Service without a selector has endpoints that
 * are managed externally, so their addresses may be of any family. Throws `invalid`, with the field.
 */
export function familiesOf(spec: ServiceSpec, known: readonly IpFamily[]): Families {
  const addresses = requestedAddresses(spec).filter((address) => address !== 'None');
  const isHeadless = spec.clusterIP === 'None';
  const leadsAnywhere = isHeadless && Object.keys(spec.selector ?? {}).length === 0;
  const policy = spec.ipFamilyPolicy ?? (leadsAnywhere ? 'RequireDualStack' : 'SingleStack');
  const named = (spec.ipFamilies ?? []) as readonly IpFamily[];
  const asked = named.length >= addresses.length ? named : addresses.map(familyOf);
  if (policy === 'SingleStack' && Math.max(asked.length, addresses.length) > 1) {
    const what = named.length > 1 ? 'ipFamilies' : 'clusterIPs';
    const why = `must be 'RequireDualStack' or 'PreferDualStack' when multiple '${what}' are specified`;
    throw refuse('spec.ipFamilyPolicy', `Invalid value: "SingleStack": ${why}`);
  }
  for (const [index, family] of asked.entries()) {
    const address = addresses[index];
    if (address !== undefined && familyOf(address) !== family) {
      const why = `expected an ${family} value as indicated by \`ipFamilies[${index}]\``;
      throw refuse(`spec.clusterIPs[${index}]`, `Invalid value: "${address}": ${why}`);
    }
    if (!leadsAnywhere && !known.includes(family)) {
      const why = 'not configured on this cluster';
      throw refuse(`spec.ipFamilies[${index}]`, `Invalid value: "${family}": ${why}`);
    }
  }
  if (policy === 'RequireDualStack' && known.length < 2 && !leadsAnywhere) {
    const why = 'this cluster is not configured for dual-stack services';
    throw refuse('spec.ipFamilyPolicy', `Invalid value: "RequireDualStack": ${why}`);
  }
  const [first = known[0]!, second = OTHER[first]] = asked;
  const hasBoth = policy !== 'SingleStack' && (leadsAnywhere || known.includes(second));
  return { ipFamilyPolicy: policy, ipFamilies: hasBoth ? [first, second] : [first] };
}
