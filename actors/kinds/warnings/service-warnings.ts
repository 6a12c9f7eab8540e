// Warns of Service fields that have no effect. Pure.

import type { Service } from 'kubernetes-types/core/v1.d.ts';
import { annotationWarnings } from '../core/service-annotations.ts';
import { addressWarnings, rangeWarnings } from './address-warnings.ts';
import type { Warnings } from './deprecated-names.ts';

export function serviceWarnings(service: Readonly<Service>): Warnings {
  const { metadata, spec = {} } = service;
  const found = [...annotationWarnings(service)];
  const hints = 'service.kubernetes.io/topology-aware-hints';
  if (metadata?.annotations?.[hints] !== undefined) {
    const instead = 'service.kubernetes.io/topology-mode';
    found.push(`annotation ${hints} is deprecated, please use ${instead} instead`);
  }
  const { type = 'ClusterIP', externalIPs = [], clusterIPs = [] } = spec;
  found.push(...clusterIPs.flatMap((ip, i) => addressWarnings(ip, `spec.clusterIPs[${i}]`)));
  if (type === 'ClusterIP' && spec.clusterIP === 'None') {
    const ignored = {
      loadBalancerIP: (spec.loadBalancerIP ?? '') !== '',
      externalIPs: externalIPs.length > 0,
      SessionAffinity: (spec.sessionAffinity ?? 'None') !== 'None',
    };
    for (const [field, isGiven] of Object.entries(ignored)) {
      if (isGiven) found.push(`spec.${field} is ignored for headless services`);
    }
  }
  found.push(
    ...externalIPs.flatMap((ip, i) => addressWarnings(ip, `spec.externalIPs[${i}]`)),
    ...addressWarnings(spec.loadBalancerIP, 'spec.loadBalancerIP'),
    ...(spec.loadBalancerSourceRanges ?? []).flatMap((range, i) =>
      rangeWarnings(range, `spec.loadBalancerSourceRanges[${i}]`),
    ),
  );
  const external = 'ExternalName';
  if (type === external && externalIPs.length > 0) {
    found.push(`spec.externalIPs is ignored when spec.type is "${external}"`);
  }
  if (type !== external && (spec.externalName ?? '') !== '') {
    found.push(`spec.externalName is ignored when spec.type is not "${external}"`);
  }
  const { trafficDistribution } = spec as { trafficDistribution?: string };
  if (trafficDistribution === 'PreferClose') {
    found.push('spec.trafficDistribution: "PreferClose" is deprecated; use "PreferSameZone"');
  }
  return found;
}
