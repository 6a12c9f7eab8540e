// The catalogue of faults, second part: Services, Ingresses, routes and network policies.

import { ingress, object, service, sh, web, type Fault } from './fault.ts';

const GATEWAY_API = 'gateway.networking.k8s.io/v1';

/** A fault that a visitor notices, and that the user asks about by its URL. */
const atUrl = (
  name: string,
  subject: string,
  objects: readonly object[],
  rest: Omit<Fault, 'name' | 'objects'>,
): Fault => ({
  name,
  objects,
  subject,
  asked: `http://${name}.example.org/`,
  ...(subject.startsWith('Service') && { affects: ['Ingress/web'] }),
  ...rest,
});

const route = (name: string, gateway: string, backend: string): readonly object[] => [
  web(),
  service(),
  object(GATEWAY_API, 'Gateway', 'main', {
    spec: {
      gatewayClassName: 'skein',
      listeners: [{ name: 'http', port: 80, protocol: 'HTTP', hostname: `${name}.example.org` }],
    },
  }),
  object(GATEWAY_API, 'HTTPRoute', 'web', {
    spec: {
      parentRefs: [{ name: gateway }],
      rules: [{ backendRefs: [{ name: backend, port: 80 }] }],
    },
  }),
];

export const ROUTING_FAULTS: readonly Fault[] = [
  atUrl(
    'selector',
    'Service/web',
    [web(), service({ selector: { app: 'wbe' } }), ingress('selector')],
    {
      rule: 'selector-mismatch',
      says: /no pod has the labels app=wbe; the pods of Deployment selector\/web have app=web/,
    },
  ),
  atUrl(
    'target-port',
    'Service/web',
    [web(), service({ ports: [{ port: 80 }] }), ingress('target-port')],
    {
      rule: 'wrong-port',
      affects: ['Ingress/web', 'Deployment/web'],
      says: /refuses connections at port 80; it accepts them at port 8080/,
    },
  ),
  atUrl(
    'port-name',
    'Service/web',
    [web(), service({ ports: [{ port: 80, targetPort: 'http' }] }), ingress('port-name')],
    {
      rule: 'wrong-port',
      affects: ['Ingress/web', 'Deployment/web'],
      says: /has no port named http/,
    },
  ),
  atUrl(
    'loopback',
    'Service/web',
    [web(sh('exec httpd -f -p 127.0.0.1:8080')), service(), ingress('loopback')],
    {
      rule: 'wrong-port',
      affects: ['Ingress/web', 'Deployment/web'],
      says: /refuses connections at port 8080[^]*127\.0\.0\.1/,
      remedy: 1,
      edits: 's/127.0.0.1://',
    },
  ),
  atUrl(
    'scaled-to-zero',
    'Service/web',
    [web({}, {}, { replicas: 0 }), service(), ingress('scaled-to-zero')],
    {
      rule: 'scaled-to-zero',
      says: /is scaled to 0/,
      isNotAlerted: true,
    },
  ),
  atUrl('no-service', 'Ingress/web', [web(), service(), ingress('no-service', 'webb')], {
    rule: 'backend-missing',
    says: /there is no Service webb/,
  }),
  atUrl('service-port', 'Ingress/web', [web(), service(), ingress('service-port', 'web', 8080)], {
    rule: 'backend-missing',
    says: /Service web has no port 8080/,
  }),
  atUrl(
    'class',
    'Ingress/web',
    [web(), service(), ingress('class', 'web', 80, { ingressClassName: 'traefik' })],
    {
      rule: 'route-rejected',
      says: /there is no IngressClass traefik/,
    },
  ),
  atUrl(
    'policy',
    'Ingress/web',
    [
      web(),
      service(),
      ingress('policy'),
      object('networking.k8s.io/v1', 'NetworkPolicy', 'deny', { spec: { podSelector: {} } }),
    ],
    { rule: 'blocked-by-policy', says: /deny keeps the proxies/ },
  ),
  atUrl(
    'tls',
    'Ingress/web',
    [
      web(),
      service(),
      ingress('tls', 'web', 80, { tls: [{ hosts: ['tls.example.org'], secretName: 'absent' }] }),
    ],
    {
      asked: 'https://tls.example.org/',
      rule: 'certificate-missing',
      says: /no valid certificate[^]*absent/,
      edits: '/^  tls:/,/secretName/d',
    },
  ),
  atUrl('route-backend', 'HTTPRoute/web', route('route-backend', 'main', 'webb'), {
    rule: 'backend-missing',
    says: /webb/,
    edits: 's/webb/web/',
  }),
  atUrl('route-parent', 'HTTPRoute/web', route('route-parent', 'mian', 'web'), {
    asked: 'httproute/web',
    rule: 'route-rejected',
    says: /there is no Gateway route-parent\/mian/,
    edits: 's/mian/main/',
  }),
  {
    name: 'balancer-class',
    objects: [web(), service({ type: 'LoadBalancer', loadBalancerClass: 'example.org/cloud' })],
    asked: 'service/web',
    subject: 'Service/web',
    rule: 'no-address',
    says: /loadBalancerClass example.org\/cloud/,
    edits:
      '/[lL]oadBalancerClass\\|nodePort\\|externalTraffic\\|allocateLoad/d; s/type: LoadBalancer/type: ClusterIP/',
  },
];
