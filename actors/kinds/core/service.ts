// Service: one stable address for the pods that a selector matches.

import type { Service, ServicePort, ServiceSpec } from 'kubernetes-types/core/v1.d.ts';
import type { KindDefinition } from '../kind-definition.ts';
import { formatSelector, selectorOfLabels } from '../values/label-selectors.ts';
import { labelProblems } from '../../values/name-rules.ts';
import { ageColumn, column, nameColumn, wideColumn } from '../columns.ts';
import { VIRTUAL_IP_ADDRESSES, withVirtualIps } from './service-annotations.ts';
import { validateServiceSize } from './service-size.ts';
import {
  isExternal,
  isHealthChecked,
  validateService,
  validateServiceUpdate,
} from './service-validation.ts';

/** How long a client stays with one pod when sessionAffinity is ClientIP. */
const AFFINITY_SECONDS = 10_800;

export const serviceKind: KindDefinition<'Service'> = {
  names: {
    kind: 'Service',
    group: '',
    version: 'v1',
    plural: 'services',
    singular: 'service',
    shortNames: ['svc'],
    categories: ['all'],
    namespaced: true,
  },
  schema: 'core.v1.Service',
  subresources: ['proxy', 'status'],
  columns: [
    nameColumn(),
    column('Type', 'The type of the Service.', ({ spec }) => spec?.type ?? ''),
    column('Cluster-IP', 'Its cluster IP.', ({ spec }) => spec?.clusterIP || '<none>'),
    column('External-IP', 'Its external addresses.', externalText),
    column('Port(s)', 'Its ports, with node ports.', ({ spec }) => portsText(spec?.ports)),
    ageColumn(),
    wideColumn('Selector', 'Labels of its pods.', selectorColumnText),
  ],
  selectableFields: {
    'spec.clusterIP': ({ spec }) => spec?.clusterIP ?? '',
    'spec.type': ({ spec }) => spec?.type ?? '',
  },
  strategy: {
    nameProblems: labelProblems,
    setDefaults: (service) => {
      service.spec ??= {};
      setDefaults(service.spec);
    },
    validate: validateService,
    validateCreate: (service) => validateServiceSize(service),
    validateUpdate: (next, old) => [
      ...validateServiceUpdate(next, old),
      ...validateServiceSize(next, old),
    ],
    hasStatus: true,
    countsGenerations: false,
    prepareCreate: (service) => {
      Object.assign(service, { status: { loadBalancer: {} } });
    },
    prepareUpdate: (next, old) => {
      dropOldTypeFields(next.spec, old.spec);
      keepAddresses(next, old);
      next.metadata = withVirtualIps(next, old.metadata?.annotations?.[VIRTUAL_IP_ADDRESSES]);
    },
  },
};

function setDefaults(spec: ServiceSpec): void {
  spec.type ??= 'ClusterIP';
  spec.sessionAffinity ??= 'None';
  if (spec.sessionAffinity === 'ClientIP') {
    spec.sessionAffinityConfig ??= {};
    spec.sessionAffinityConfig.clientIP ??= {};
    spec.sessionAffinityConfig.clientIP.timeoutSeconds ??= AFFINITY_SECONDS;
  } else if (spec.sessionAffinity === 'None') delete spec.sessionAffinityConfig;
  for (const port of spec.ports ?? []) {
    port.protocol ??= 'TCP';
    port.targetPort ||= port.port;
  }
  if (spec.type === 'ExternalName') return;
  spec.internalTrafficPolicy ??= 'Cluster';
  if (isExternal(spec)) spec.externalTrafficPolicy ??= 'Cluster';
  if (spec.type === 'LoadBalancer') spec.allocateLoadBalancerNodePorts ??= true;
  if ((spec.clusterIP ?? '') !== '') spec.clusterIPs ??= [spec.clusterIP!];
  else if (spec.clusterIPs?.[0] !== undefined) spec.clusterIP = spec.clusterIPs[0];
}

/** A client that changes only the type need not clear the fields that belonged to the old type. */
function dropOldTypeFields(
  next: ServiceSpec | undefined,
  old: Readonly<ServiceSpec> | undefined,
): void {
  if (next === undefined || old === undefined) return;
  const isSame = next.healthCheckNodePort === old.healthCheckNodePort;
  if (isSame && !isHealthChecked(next)) delete next.healthCheckNodePort;
  const isPolicySame = next.externalTrafficPolicy === old.externalTrafficPolicy;
  if (isPolicySame && isExternal(old) && !isExternal(next)) delete next.externalTrafficPolicy;
  if (next.type === old.type) return;
  if (old.type === 'LoadBalancer') {
    delete next.allocateLoadBalancerNodePorts;
    delete next.loadBalancerClass;
  }
  if (hasNodePorts(old) && !hasNodePorts(next)) {
    const allocated = new Set(old.ports?.map(({ nodePort }) => nodePort));
    for (const port of next.ports ?? []) {
      if (allocated.has(port.nodePort)) delete port.nodePort;
    }
  }
  if (next.type === 'ExternalName' && next.clusterIP === old.clusterIP) {
    delete next.clusterIP;
    delete next.clusterIPs;
    delete next.ipFamilies;
    delete next.ipFamilyPolicy;
    delete next.internalTrafficPolicy;
  }
}

/** An update without the allocated addresses and ports keeps them, as long as the type needs them. */
function keepAddresses(next: Service, old: Readonly<Service>): void {
  const spec = next.spec;
  const was = old.spec;
  if (spec === undefined || was === undefined) return;
  const headless = was.clusterIP === 'None';
  if (spec.type !== 'ExternalName' && was.type !== 'ExternalName') {
    if (was.ipFamilyPolicy !== undefined) spec.ipFamilyPolicy ??= was.ipFamilyPolicy;
    if (was.ipFamilies !== undefined) spec.ipFamilies ??= [...was.ipFamilies];
  }
  if (spec.type !== 'ExternalName' && was.type !== 'ExternalName' && !headless) {
    if ((spec.clusterIP ?? '') === '' && was.clusterIP !== undefined) {
      spec.clusterIP = was.clusterIP;
      spec.clusterIPs = [...(was.clusterIPs ?? [was.clusterIP])];
    }
  }
  if (isHealthChecked(spec) && isHealthChecked(was) && was.healthCheckNodePort !== undefined) {
    spec.healthCheckNodePort ??= was.healthCheckNodePort;
  }
  if (!hasNodePorts(spec) || !hasNodePorts(was)) return;
  if (spec.allocateLoadBalancerNodePorts === false) return;
  const before = new Map(was.ports?.map((port) => [portKey(port), port]));
  for (const port of spec.ports ?? []) {
    const same = before.get(portKey(port));
    if (same?.nodePort !== undefined) port.nodePort ??= same.nodePort;
  }
}

const hasNodePorts = ({ type }: Readonly<ServiceSpec>): boolean =>
  type === 'NodePort' || type === 'LoadBalancer';

const portKey = ({ port, protocol }: ServicePort): string => `${port}/${protocol}`;

function externalText({ spec, status }: Readonly<Service>): string {
  if (spec?.type === 'ExternalName') return spec.externalName ?? '<none>';
  const given = (status?.loadBalancer?.ingress ?? []).map(({ ip, hostname }) => ip ?? hostname);
  const all = [...(spec?.type === 'LoadBalancer' ? given : []), ...(spec?.externalIPs ?? [])];
  if (all.length > 0) return all.join(',');
  return spec?.type === 'LoadBalancer' ? '<pending>' : '<none>';
}

function portsText(ports: readonly ServicePort[] | undefined): string {
  const texts = (ports ?? []).map(({ port, nodePort, protocol }) =>
    nodePort === undefined || nodePort === 0
      ? `${port}/${protocol}`
      : `${port}:${nodePort}/${protocol}`,
  );
  return texts.join(',') || '<none>';
}

function selectorColumnText({ spec }: Readonly<Service>): string {
  return formatSelector(selectorOfLabels(spec?.selector) ?? []) || '<none>';
}
