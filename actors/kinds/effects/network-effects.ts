// Which component acts on each field of Services, their endpoints, and traffic rules.

import type { EffectTable } from './effects.ts';

export const NETWORK_EFFECTS: EffectTable = {
  'core.v1.Service': { 'node/routing': 'spec' },
  'core.v1.ServiceSpec': {
    'node/routing':
      'clusterIP externalIPs externalName externalTrafficPolicy healthCheckNodePort internalTrafficPolicy loadBalancerSourceRanges ports publishNotReadyAddresses sessionAffinity sessionAffinityConfig type',
    'zone/replication': 'selector trafficDistribution',
    objects:
      'allocateLoadBalancerNodePorts clusterIPs ipFamilies ipFamilyPolicy loadBalancerClass loadBalancerIP',
  },
  'core.v1.SessionAffinityConfig': { 'node/routing': 'clientIP' },
  'core.v1.ClientIPConfig': { 'node/routing': 'timeoutSeconds' },
  'core.v1.ServicePort': {
    'node/routing': 'name port protocol',
    'zone/replication': 'appProtocol targetPort',
    objects: 'nodePort',
  },

  'core.v1.Endpoints': { 'zone/replication': 'subsets' },
  'core.v1.EndpointSubset': { 'zone/replication': 'addresses notReadyAddresses ports' },
  'core.v1.EndpointAddress': { 'zone/replication': 'hostname ip nodeName targetRef' },
  'core.v1.EndpointPort': { 'zone/replication': 'appProtocol name port protocol' },
  'discovery.v1.EndpointSlice': {
    'node/routing': 'endpoints ports',
    'zone/replication': 'addressType',
  },
  'discovery.v1.Endpoint': {
    'node/routing': 'addresses conditions hints hostname nodeName targetRef zone',
    nobody: { deprecatedTopology: { instead: 'the `zone` of the endpoint is used' } },
  },
  'discovery.v1.EndpointHints': { 'node/routing': 'forNodes forZones' },
  'discovery.v1.ForNode': { 'node/routing': 'name' },
  'discovery.v1.ForZone': { 'node/routing': 'name' },
  'discovery.v1.EndpointConditions': { 'zone/replication': 'ready serving terminating' },
  'discovery.v1.EndpointPort': { 'zone/replication': 'appProtocol name port protocol' },

  'networking.v1.Ingress': { objects: 'spec' },
  'networking.v1.IngressSpec': { objects: 'defaultBackend ingressClassName rules tls' },
  'networking.v1.IngressBackend': {
    objects: 'service',
    nobody: { resource: { instead: 'requests are answered with 503: specify a Service' } },
  },
  'networking.v1.IngressServiceBackend': { objects: 'name port' },
  'networking.v1.ServiceBackendPort': { objects: 'name number' },
  'networking.v1.IngressRule': { objects: 'host http' },
  'networking.v1.HTTPIngressRuleValue': { objects: 'paths' },
  'networking.v1.HTTPIngressPath': { objects: 'backend path pathType' },
  'networking.v1.IngressTLS': { objects: 'hosts secretName' },
  'networking.v1.IngressClass': { objects: 'spec' },
  'networking.v1.IngressClassSpec': { objects: 'controller', clients: 'parameters' },
  'networking.v1.IngressClassParametersReference': {
    clients: 'apiGroup kind name namespace scope',
  },
  'networking.v1.NetworkPolicy': { 'node/routing': 'spec' },
  'networking.v1.NetworkPolicySpec': { 'node/routing': 'egress ingress podSelector policyTypes' },
  'networking.v1.NetworkPolicyIngressRule': { 'node/routing': 'from ports' },
  'networking.v1.NetworkPolicyEgressRule': { 'node/routing': 'ports to' },
  'networking.v1.NetworkPolicyPeer': {
    'node/routing': 'ipBlock namespaceSelector podSelector',
  },
  'networking.v1.NetworkPolicyPort': { 'node/routing': 'endPort port protocol' },
  'networking.v1.IPBlock': { 'node/routing': 'cidr except' },
  'networking.v1.IPAddress': {
    nobody: { spec: { instead: 'Service addresses are allocated without it' } },
  },
  'networking.v1.ServiceCIDR': { 'zone/routing': 'spec' },
  'networking.v1.ServiceCIDRSpec': { 'zone/routing': 'cidrs' },
};
