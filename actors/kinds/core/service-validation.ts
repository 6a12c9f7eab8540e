// Validates a Service.

import type { Service, ServicePort, ServiceSpec } from 'kubernetes-types/core/v1.d.ts';
import { CIDR_PROBLEM, parseCidr } from '../../values/cidr.ts';
import { duplicate, forbidden, invalid, notSupported, required } from '../rules/field-errors.ts';
import type { FieldError } from '../rules/field-errors.ts';
import {
  invalidBecause,
  oneOf,
  portNumberOrName,
  requiredName,
  nameIfSet,
  unchanged,
  validateLabels,
} from '../rules/field-rules.ts';
import {
  isIpAddress,
  isOldIpAddress,
  specialIpProblems,
  IP_PROBLEM,
} from '../../values/ip-addresses.ts';
import {
  labelProblems,
  portProblems,
  qualifiedNameProblems,
  subdomainProblems,
} from '../../values/name-rules.ts';

type Errors = readonly FieldError[];

const TYPES = ['ClusterIP', 'ExternalName', 'LoadBalancer', 'NodePort'];
const PROTOCOLS = ['SCTP', 'TCP', 'UDP'];
const POLICIES = ['Cluster', 'Local'];
const DISTRIBUTIONS = ['PreferClose', 'PreferSameZone', 'PreferSameNode'];
const DAY_SECONDS = 86_400;

export function validateService({ spec = {} }: Readonly<Service>): Errors {
  const { trafficDistribution } = spec as { readonly trafficDistribution?: string };
  return [
    ...oneOf('spec.type', spec.type, TYPES),
    ...validateByType(spec),
    ...validateBalancing(spec),
    ...validatePorts(spec),
    ...validateLabels('spec.selector', spec.selector),
    ...validateAffinity(spec),
    ...validateAddresses(spec),
    ...oneOf('spec.internalTrafficPolicy', spec.internalTrafficPolicy, POLICIES),
    ...oneOf('spec.externalTrafficPolicy', spec.externalTrafficPolicy, POLICIES),
    ...oneOf('spec.trafficDistribution', trafficDistribution, DISTRIBUTIONS),
    ...oneOf('spec.ipFamilyPolicy', spec.ipFamilyPolicy, [
      'PreferDualStack',
      'RequireDualStack',
      'SingleStack',
    ]),
  ];
}

const isHeadless = ({ clusterIP }: Readonly<ServiceSpec>): boolean => clusterIP === 'None';

function validateByType(spec: Readonly<ServiceSpec>): Errors {
  if (spec.type === 'LoadBalancer' && isHeadless(spec)) {
    const detail = "may not be set to 'None' for LoadBalancer services";
    return [invalid('spec.clusterIPs[0]', 'None', detail)];
  }
  if (spec.type === 'NodePort' && isHeadless(spec)) {
    const detail = "may not be set to 'None' for NodePort services";
    return [invalid('spec.clusterIPs[0]', 'None', detail)];
  }
  if (spec.type !== 'ExternalName') return [];
  const errors = [...requiredName('spec.externalName', spec.externalName, subdomainProblems)];
  if ((spec.clusterIP ?? '') !== '') {
    errors.push(forbidden('spec.clusterIPs[0]', 'may not be set for ExternalName services'));
  }
  return errors;
}

/** Whether a load balancer health-checks each node for local pods of the Service. */
export const isHealthChecked = ({ type, externalTrafficPolicy }: Readonly<ServiceSpec>): boolean =>
  type === 'LoadBalancer' && externalTrafficPolicy === 'Local';

/** Whether the Service is reachable from outside the cluster, so that an external traffic policy makes sense. */
export const isExternal = ({ type, externalIPs }: Readonly<ServiceSpec>): boolean =>
  type === 'NodePort' ||
  type === 'LoadBalancer' ||
  (type === 'ClusterIP' && (externalIPs ?? []).length > 0);

/** Validates the fields that only load balancers have. */
function validateBalancing(spec: Readonly<ServiceSpec>): Errors {
  const errors: FieldError[] = [];
  const { type, allocateLoadBalancerNodePorts, healthCheckNodePort } = spec;
  if (type !== 'LoadBalancer' && allocateLoadBalancerNodePorts !== undefined) {
    const detail = "may only be used when `type` is 'LoadBalancer'";
    errors.push(forbidden('spec.allocateLoadBalancerNodePorts', detail));
  }
  for (const [i, range] of (spec.loadBalancerSourceRanges ?? []).entries()) {
    const path = `spec.loadBalancerSourceRanges[${i}]`;
    if (type !== 'LoadBalancer') {
      errors.push(forbidden(path, "may only be used when `type` is 'LoadBalancer'"));
    } else if (parseCidr(range.trim()) === undefined) {
      errors.push(invalid(path, range, CIDR_PROBLEM));
    }
  }
  if (!isExternal(spec) && (spec.externalTrafficPolicy ?? '') !== '') {
    const detail = 'may only be set for externally-accessible services';
    errors.push(invalid('spec.externalTrafficPolicy', spec.externalTrafficPolicy, detail));
  }
  if (!isHealthChecked(spec) && (healthCheckNodePort ?? 0) !== 0) {
    const detail =
      "may only be set when `type` is 'LoadBalancer' and `externalTrafficPolicy` is 'Local'";
    errors.push(invalid('spec.healthCheckNodePort', healthCheckNodePort, detail));
  }
  return errors;
}

function validatePorts(spec: Readonly<ServiceSpec>): Errors {
  const ports = spec.ports ?? [];
  if (ports.length === 0) {
    return isHeadless(spec) || spec.type === 'ExternalName' ? [] : [required('spec.ports')];
  }
  return [
    ...ports.flatMap((port, i) => validatePort(`spec.ports[${i}]`, port, spec, ports.length > 1)),
    ...repeatedPorts(ports),
  ];
}

function validatePort(
  path: string,
  port: Readonly<ServicePort>,
  spec: Readonly<ServiceSpec>,
  needsName: boolean,
): Errors {
  const errors = [
    ...(needsName || (port.name ?? '') !== ''
      ? requiredName(`${path}.name`, port.name, labelProblems)
      : []),
    ...invalidBecause(`${path}.port`, port.port, portProblems(port.port)),
    ...oneOf(`${path}.protocol`, port.protocol, PROTOCOLS),
    ...portNumberOrName(`${path}.targetPort`, port.targetPort),
    ...nameIfSet(`${path}.appProtocol`, port.appProtocol, qualifiedNameProblems),
  ];
  if (port.nodePort === undefined || port.nodePort === 0) return errors;
  if (spec.type === 'ClusterIP') {
    const detail = "may not be used when `type` is 'ClusterIP'";
    return [...errors, forbidden(`${path}.nodePort`, detail)];
  }
  return [
    ...errors,
    ...invalidBecause(`${path}.nodePort`, port.nodePort, portProblems(port.nodePort)),
  ];
}

function repeatedPorts(ports: readonly ServicePort[]): Errors {
  const errors: FieldError[] = [];
  const seen = new Set<string>();
  const repeated = (mark: string): boolean => seen.has(mark) || (seen.add(mark), false);
  for (const [i, { name, port, protocol, nodePort }] of ports.entries()) {
    if ((name ?? '') !== '' && repeated(`name ${name}`)) {
      errors.push(duplicate(`spec.ports[${i}].name`, name));
    }
    if (repeated(`port ${protocol} ${port}`)) {
      errors.push(duplicate(`spec.ports[${i}]`, { port, protocol }));
    }
    if (nodePort !== undefined && nodePort !== 0 && repeated(`node ${protocol} ${nodePort}`)) {
      errors.push(duplicate(`spec.ports[${i}].nodePort`, nodePort));
    }
  }
  return errors;
}

function validateAffinity({
  sessionAffinity,
  sessionAffinityConfig,
}: Readonly<ServiceSpec>): Errors {
  const errors = [...oneOf('spec.sessionAffinity', sessionAffinity, ['ClientIP', 'None'])];
  const path = 'spec.sessionAffinityConfig';
  if (sessionAffinity === 'None' && sessionAffinityConfig !== undefined) {
    const detail = 'must not be set when session affinity is None';
    errors.push(forbidden(path, detail));
  }
  const seconds = sessionAffinityConfig?.clientIP?.timeoutSeconds;
  if (seconds !== undefined && (seconds <= 0 || seconds > DAY_SECONDS)) {
    const detail = `must be greater than 0 and less than ${DAY_SECONDS}`;
    errors.push(invalid(`${path}.clientIP.timeoutSeconds`, seconds, detail));
  }
  return errors;
}

function validateAddresses(spec: Readonly<ServiceSpec>): Errors {
  const errors: FieldError[] = [];
  const { clusterIP = '', clusterIPs = [], externalIPs = [] } = spec;
  if (clusterIP !== '' && clusterIPs.length > 0 && clusterIPs[0] !== clusterIP) {
    errors.push(invalid('spec.clusterIPs', clusterIPs, 'first value must match `clusterIP`'));
  }
  for (const [i, address] of clusterIPs.entries()) {
    if (address === 'None' && i === 0) continue;
    if (!isIpAddress(address)) {
      errors.push(invalid(`spec.clusterIPs[${i}]`, address, IP_PROBLEM));
    }
  }
  for (const [i, address] of externalIPs.entries()) {
    const problems = isOldIpAddress(address) ? specialIpProblems(address) : [IP_PROBLEM];
    errors.push(...invalidBecause(`spec.externalIPs[${i}]`, address, problems));
  }
  for (const [i, family] of (spec.ipFamilies ?? []).entries()) {
    if (family !== 'IPv4' && family !== 'IPv6') {
      errors.push(notSupported(`spec.ipFamilies[${i}]`, family, ['IPv4', 'IPv6']));
    }
  }
  return errors;
}

/** The address of a service cannot change, unless its type changes to or from ExternalName. */
export function validateServiceUpdate(next: Readonly<Service>, old: Readonly<Service>): Errors {
  if (next.spec?.type === 'ExternalName' || old.spec?.type === 'ExternalName') return [];
  const was = old.spec?.clusterIP ?? '';
  if (was === '') return [];
  const errors = unchanged('spec.clusterIPs', next.spec?.clusterIPs, old.spec?.clusterIPs);
  return next.spec?.clusterIP === was
    ? errors
    : [invalid('spec.clusterIPs[0]', next.spec?.clusterIP ?? '', 'may not change once set')];
}
