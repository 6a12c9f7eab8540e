// Symptoms of Ingresses, Gateways and routes: missing backends, conflicts, network policies, and backends that are down.

import type { IngressServiceBackend } from 'kubernetes-types/networking/v1.d.ts';
import type { KubernetesObject, Stored } from '../../../kinds/kinds.ts';
import type { Remedy, Subject } from '../../../objects/health/finding.ts';
import {
  GATEWAY_KINDS,
  type Gateway,
  type GatewayCondition,
  type GatewayRoute,
} from '../../../objects/ingress/gateway/gateway-kinds.ts';
import {
  INGRESS_CLASS,
  missingClassOf,
  servedClassOf,
} from '../../../objects/ingress/ingress-classes.ts';
import {
  closedNodes,
  describeNodes,
  servingAddresses,
} from '../../../objects/ingress/ingress-readiness.ts';
import type { HttpBackend } from '../../../objects/ingress/route-settings.ts';
import { serviceBackend } from '../../../objects/ingress/service-backends.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { createRemedy, editRemedy, patchRemedy, runRemedy } from './remedies.ts';
import { missingCertificateProblem } from './certificate-symptoms.ts';
import { closestTo } from '../../../values/spelling.ts';
import {
  APPLY_MS,
  createdMs,
  MINUTE_MS,
  NEVER,
  shortened,
  subjectOf,
  subjectText,
} from './symptom.ts';
import type { Observations, Problem } from './symptom.ts';

export const ROUTE_DOWN = 'route-down';
export const BACKEND_MISSING = 'backend-missing';

/** Problems of the route table that leave the Ingress working, or that have a symptom of their own. */
const HARMLESS_REASONS = new Set([
  'WithoutEffect',
  'HostShared',
  'BackendMissing',
  'CertificateMissing',
]);

type Ingress = Stored<'Ingress'>;

const broken = (
  subject: Subject,
  object: KubernetesObject,
  rule: string,
  what: string,
  why: string | undefined,
  remedies: readonly Remedy[],
): Problem => ({
  rule,
  impact: 'outage',
  severity: 'critical',
  title: `${subjectText(subject)} ${what}`,
  why: shortened(why ?? ''),
  remedies,
  normalUntilMs: createdMs(object) + APPLY_MS,
  afterMs: MINUTE_MS,
});

/** A route has this symptom only as a consequence: while one of these Services has a symptom. */
const routeDown = (
  subject: Subject,
  hosts: readonly string[],
  causes: readonly Subject[],
): Problem => ({
  rule: ROUTE_DOWN,
  impact: 'outage',
  title: `${subjectText(subject)} fails requests${hosts.length === 0 ? '' : ` for ${[...new Set(hosts)].slice(0, 3).join(', ')}`}`,
  remedies: [],
  causes,
  afterMs: NEVER,
});

interface NamedBackend {
  readonly service: IngressServiceBackend;
  /** The JSON pointer to the backend. */
  readonly pointer: string;
  readonly host?: string | undefined;
}

export function ingressBackendsOf({ spec }: Ingress): readonly NamedBackend[] {
  const all = (spec?.rules ?? []).flatMap(({ host, http }, rule) =>
    (http?.paths ?? []).map(({ backend }, path) => ({
      service: backend.service,
      pointer: `/spec/rules/${rule}/http/paths/${path}/backend`,
      host,
    })),
  );
  return [
    ...all,
    { service: spec?.defaultBackend?.service, pointer: '/spec/defaultBackend' },
  ].flatMap(({ service, ...rest }) => (service === undefined ? [] : { service, ...rest }));
}

/** Corrects a backend, if one Service has nearly its name, or if its Service has a single port. */
function backendRemedy(
  subject: Subject,
  { service, pointer }: NamedBackend,
  view: ObjectView,
): readonly Remedy[] {
  const meant =
    view.get('Service', subject.namespace, service.name) ??
    closestTo(
      service.name,
      view.list('Service', subject.namespace),
      ({ metadata }) => metadata.name,
    );
  const ports = meant?.spec?.ports ?? [];
  const isNamed = ({ name, port }: (typeof ports)[number]): boolean =>
    port === service.port?.number || (name !== undefined && name === service.port?.name);
  const number = (ports.find(isNamed) ?? (ports.length === 1 ? ports[0] : undefined))?.port;
  // The backend is right if this is what it names already, so the fault is in the Service.
  if (number === undefined || (meant!.metadata.name === service.name && ports.some(isNamed)))
    return [];
  const value = { name: meant!.metadata.name, port: { number } };
  const patch = [{ op: 'replace', path: `${pointer}/service`, value }];
  return [
    patchRemedy(
      `Route to Service ${value.name} at port ${number}`,
      `Use ${value.name}:${number}`,
      subject,
      patch,
    ),
  ];
}

/** The proxy uses only the TCP ports of a Service. */
function protocolProblems(
  ingress: Ingress,
  { namespace, service: name, port }: HttpBackend,
  view: ObjectView,
): readonly Problem[] {
  const subject = subjectOf('Ingress', ingress);
  const ports =
    namespace === subject.namespace
      ? (view.get('Service', namespace, name)?.spec?.ports ?? [])
      : [];
  const index = ports.findIndex((one) => one.port === port);
  if (index < 0 || ports.some((one) => one.port === port && (one.protocol ?? 'TCP') === 'TCP'))
    return [];
  const why = `port ${port} of Service ${name} has the protocol ${ports[index]!.protocol}, and HTTP needs TCP`;
  const patch = [{ op: 'replace', path: `/spec/ports/${index}/protocol`, value: 'TCP' }];
  const remedy = patchRemedy(
    'Change the protocol to TCP',
    'Use TCP',
    { kind: 'Service', namespace, name },
    patch,
  );
  const title = 'leads to a port without TCP';
  return [{ ...broken(subject, ingress, BACKEND_MISSING, title, why, [remedy]), backend: name }];
}

function policyProblem(
  ingress: Ingress,
  service: string,
  { view, policyProblems }: Observations,
): readonly Problem[] {
  const subject = subjectOf('Ingress', ingress);
  const [why] = policyProblems(ingress, service);
  if (why === undefined) return [];
  const matchLabels = view.get('Service', subject.namespace, service)?.spec?.selector;
  const from = [
    { namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'ingress-nginx' } } },
  ];
  const policy = {
    kind: 'NetworkPolicy',
    namespace: subject.namespace,
    name: `ingress-to-${service}`,
  };
  const spec = { podSelector: { matchLabels }, ingress: [{ from }] };
  const canAllow =
    matchLabels !== undefined &&
    view.get('NetworkPolicy', policy.namespace, policy.name) === undefined;
  const remedies = canAllow
    ? [
        createRemedy(
          `Let the ingress proxy reach the pods of ${service}`,
          'Allow the proxy',
          policy,
          { spec },
        ),
      ]
    : [];
  return [
    broken(subject, ingress, 'blocked-by-policy', 'is blocked by a network policy', why, remedies),
  ];
}

export function ingressProblems(ingress: Ingress, seen: Observations): readonly Problem[] {
  const { view } = seen;
  const subject = subjectOf('Ingress', ingress);
  const missingClass = missingClassOf(ingress, view);
  // Another controller may serve a class without an IngressClass, and then writes the status.
  if (missingClass !== undefined && (ingress.status?.loadBalancer?.ingress ?? []).length === 0) {
    const patch = {
      metadata: { annotations: { 'kubernetes.io/ingress.class': null } },
      spec: { ingressClassName: INGRESS_CLASS },
    };
    const remedy = patchRemedy(
      "Use Skein's ingress proxy",
      `Use class ${INGRESS_CLASS}`,
      subject,
      patch,
    );
    return [
      broken(
        subject,
        ingress,
        'route-rejected',
        'is not served',
        `there is no IngressClass ${missingClass}`,
        [remedy],
      ),
    ];
  }
  const backends = ingressBackendsOf(ingress);
  const missing = backends.flatMap((backend) => {
    const found = serviceBackend(
      view,
      subject.namespace,
      backend.service.name,
      backend.service.port ?? {},
    );
    if (!('problem' in found)) return protocolProblems(ingress, found, view);
    const alias = view.get('Service', subject.namespace, backend.service.name);
    const remedies = [
      ...(alias?.spec?.type === 'ExternalName'
        ? [editRemedy('Correct its externalName', subjectOf('Service', alias))]
        : []),
      ...backendRemedy(subject, backend, view),
      editRemedy('Correct the backend, or create that Service', subject),
    ];
    return broken(
      subject,
      ingress,
      BACKEND_MISSING,
      'leads to a missing backend',
      found.problem,
      remedies,
    );
  });
  const services = [...new Set(backends.map(({ service }) => service.name))];
  const down = services.map((name) =>
    routeDown(
      subject,
      backends.flatMap(({ service, host }) => (service.name === name && host) || []),
      [{ ...subject, kind: 'Service', name }],
    ),
  );
  if (servedClassOf(ingress, view) === undefined) return [...missing, ...down];
  const problems = seen.routes().problemsOf({ ...subject, kind: 'Ingress' });
  const closed = servingAddresses(view).length > 0 ? [] : closedNodes(view.list('Node'));
  return [
    ...missing,
    ...problems
      .filter(({ reason }) => !HARMLESS_REASONS.has(reason))
      .map(({ message }) =>
        broken(subject, ingress, 'route-rejected', 'is not served as written', message, [
          editRemedy('Correct the Ingress', subject),
        ]),
      ),
    ...services.flatMap((name) => policyProblem(ingress, name, seen)),
    ...(closed.length === 0
      ? []
      : [
          broken(
            subject,
            ingress,
            'route-rejected',
            'is served by no machine',
            describeNodes(closed),
            [runRemedy('See what the machines lack', '', 'doctor')],
          ),
        ]),
    ...problems
      .filter(({ reason }) => reason === 'CertificateMissing')
      .map(({ message }) => missingCertificateProblem(ingress, message, view)),
    ...down,
  ];
}

const failedCondition = (
  conditions: readonly GatewayCondition[] = [],
): GatewayCondition | undefined =>
  conditions.find(
    ({ type, status }) =>
      status === 'False' && ['Accepted', 'ResolvedRefs', 'Programmed'].includes(type),
  );

interface GatewayStatus {
  readonly conditions?: readonly GatewayCondition[];
  readonly listeners?: readonly { readonly conditions?: readonly GatewayCondition[] }[];
}

export function gatewayProblems(gateway: Gateway, { view }: Observations): readonly Problem[] {
  const subject = subjectOf('Gateway', gateway);
  const { gatewayClassName } = gateway.spec;
  const status: GatewayStatus = gateway.status ?? {};
  const conditions = [...(status.listeners ?? []), status].flatMap((one) => one.conditions ?? []);
  const why =
    view.get(GATEWAY_KINDS.GatewayClass, '', gatewayClassName) === undefined
      ? `there is no GatewayClass ${gatewayClassName}`
      : failedCondition(conditions)?.message;
  return why === undefined
    ? []
    : [
        broken(subject, gateway, 'route-rejected', 'is not served as written', why, [
          editRemedy('Correct the Gateway', subject),
        ]),
      ];
}

export function routeProblems(
  kind: string,
  route: GatewayRoute,
  { view }: Observations,
): readonly Problem[] {
  const subject = subjectOf(kind, route);
  const remedies = [editRemedy('Correct the route, or create the object that it names', subject)];
  const { parentRefs = [], rules = [], hostnames = [] } = route.spec;
  const gateways = parentRefs
    .filter((parent) => (parent.kind ?? 'Gateway') === 'Gateway')
    .map(({ namespace = subject.namespace, name }) => ({ kind: 'Gateway', namespace, name }));
  const absent = gateways.find(
    ({ namespace, name }) => view.get(GATEWAY_KINDS.Gateway, namespace, name) === undefined,
  );
  const failed = failedCondition(route.status?.parents?.flatMap(({ conditions }) => conditions));
  const isBackend = absent === undefined && failed?.type === 'ResolvedRefs';
  const why = absent === undefined ? failed?.message : `there is no ${subjectText(absent)}`;
  const services = rules
    .flatMap(({ backendRefs = [] }) => backendRefs)
    .filter(({ weight }) => weight !== 0)
    .map(({ namespace = subject.namespace, name }) => ({ kind: 'Service', namespace, name }));
  return [
    ...(why === undefined
      ? []
      : [
          broken(
            subject,
            route,
            isBackend ? BACKEND_MISSING : 'route-rejected',
            isBackend ? 'leads to a missing backend' : 'is not served',
            why,
            remedies,
          ),
        ]),
    ...[...gateways, ...services].map((cause) => routeDown(subject, hostnames, [cause])),
  ];
}
