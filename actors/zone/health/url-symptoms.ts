// The first link of the chain: which route or Service answers a URL, and which of their symptoms concern it. Pure.

import { nodeAddress } from '../../kinds/core/node-status.ts';
import { recordedVirtualIps } from '../../kinds/core/service-annotations.ts';
import type { Stored } from '../../kinds/kinds.ts';
import type { Subject } from '../../objects/health/finding.ts';
import type { HttpRoute } from '../../objects/ingress/http-routes.ts';
import { servingAddressesOf } from '../../objects/ingress/ingress-readiness.ts';
import { routeOf } from '../../objects/ingress/route-table.ts';
import { slicesOfService } from '../../objects/routing/service-slices.ts';
import { idOf } from './alert.ts';
import { publishingLimit, standingFor } from './floating-urls.ts';
import type { CauseFinder } from './root-causes.ts';
import { certificatesOf } from './symptoms/certificate-symptoms.ts';
import { dependenciesOf } from './symptoms/dependencies.ts';
import { runRemedy } from './symptoms/remedies.ts';
import { CERTIFICATE_MISSING } from './symptoms/certificate-symptoms.ts';
import { BACKEND_MISSING, ROUTE_DOWN } from './symptoms/route-symptoms.ts';
import type { ProxyResponse, ProxyTarget } from '../../objects/ingress/proxy-response.ts';
import { closestTo } from '../../values/spelling.ts';
import { NEVER, subjectOf, subjectText } from './symptoms/symptom.ts';
import type { Observations, Symptom } from './symptoms/symptom.ts';
import { readyPodsOf, workloadsOf } from './symptoms/traffic-explanations.ts';
import { responseProblem, responseText } from './url-response.ts';
import { formerNamespaceOf } from './comparison/route-changes.ts';
import { firewallClosure } from './firewall-closure.ts';

const portOf = ({ port, protocol }: URL): number =>
  Number(port) || (protocol === 'https:' ? 443 : 80);

function routeAt(url: URL, { routes }: Observations): HttpRoute | undefined {
  const table = routes();
  const labels = url.hostname.split('.');
  // The wildcard of a Gateway stands for any number of labels.
  const names = [
    url.hostname,
    ...labels.slice(1).map((_, at) => `**.${labels.slice(at + 1).join('.')}`),
  ];
  const ports = table.doors.filter(({ shown }) => shown === portOf(url)).map(({ port }) => port);
  // A route that is missing at the HTTPS port is explained by its certificate.
  for (const port of [...ports, ...(portOf(url) === 443 ? [80] : [])]) {
    const host = names.find((name) =>
      table.hosts.some((one) => one.port === port && one.host === name),
    );
    const route = routeOf(table, host ?? url.hostname, url.pathname, port);
    if (route !== undefined) return route;
  }
  return undefined;
}

/**
 * The proxy to which a request for the URL may be sent. A host with a list of allowed clients gets none, because a
 * request from a machine of the cluster could pass where the user's would not.
 */
export function proxyTargetOf(
  url: URL,
  namespace: string,
  seen: Observations,
): ProxyTarget | undefined {
  const route = routeAt(url, seen);
  const { doors, hosts } = seen.routes();
  const door = doors.find(
    ({ shown, type }) => shown === portOf(url) && `${type}:` === url.protocol,
  );
  const node = seen.view.list('Node').find((one) => servingAddressesOf(one).length > 0);
  const address = node && nodeAddress(node, 'InternalIP');
  if (
    route === undefined ||
    door === undefined ||
    address === undefined ||
    !['', route.owner.namespace].includes(namespace)
  )
    return undefined;
  const neighbours = hosts
    .filter(({ host }) => host === route.host)
    .flatMap(({ routes }) => routes);
  const isRestricted = [route, ...neighbours].some(
    ({ settings }) => settings.sources?.length || settings.refusedSources?.length,
  );
  return isRestricted ? undefined : { address, port: door.port };
}

const hostOf = ({ hostname }: URL): string => hostname.replaceAll(/^\[|\]$/g, '');

const namesService = (host: string, { metadata }: Stored<'Service'>): boolean =>
  `${host}.`.startsWith(`${metadata.name}.${metadata.namespace}.`) &&
  /^[^.]+\.[^.]+(\.svc\b.*)?$/.test(host);

/** Whether only the cluster's own pods and machines can use the URL. */
const isInternal = (url: URL, service: Stored<'Service'>): boolean =>
  namesService(hostOf(url), service) ||
  [...(service.spec?.clusterIPs ?? []), ...recordedVirtualIps(service)].includes(hostOf(url));

/** `aliases` are other addresses at which a load balancer answers for the URL's host. */
function answersAt(url: URL, service: Stored<'Service'>, aliases: readonly string[]): boolean {
  const { spec, status } = service;
  const host = hostOf(url);
  const isNamed = namesService(host, service);
  // Clients of a headless Service choose their ports themselves.
  if (isNamed && spec?.clusterIP === 'None') return true;
  if (recordedVirtualIps(service).includes(host)) return true;
  const addresses = [
    ...(spec?.clusterIPs ?? []),
    ...(spec?.externalIPs ?? []),
    ...(status?.loadBalancer?.ingress ?? []).map(({ ip }) => ip),
  ];
  const isListed = [host, ...aliases].some((address) => addresses.includes(address));
  return (spec?.ports ?? []).some(
    ({ port, nodePort }) =>
      nodePort === portOf(url) || (port === portOf(url) && (isNamed || isListed)),
  );
}

function serviceText(service: Subject, { view }: Observations): string {
  const pods = slicesOfService(view, service.namespace, service.name)
    .flatMap(({ endpoints }) => endpoints)
    .filter(({ conditions }) => conditions?.ready !== false)
    .map(({ targetRef, addresses }) => targetRef?.uid ?? addresses[0]);
  return `${subjectText(service)}, ready endpoints in this zone: ${new Set(pods).size}`;
}

/** The symptoms that concern a URL, and a note that shows its path. `namespace` limits the search unless it is empty. */
export function urlSymptoms(
  url: URL,
  namespace: string,
  seen: Observations,
  finder: CauseFinder,
  response: ProxyResponse | undefined,
): readonly Symptom[] {
  const { view } = seen;
  const base = { kind: 'URL', namespace, name: url.host, remedies: [], afterMs: NEVER };
  const path = (lines: readonly string[]): Symptom => ({
    ...base,
    rule: 'url-path',
    impact: 'note',
    title: `${url.href} is routed`,
    evidence: [
      { label: 'Path', lines },
      ...(response === undefined ? [] : [{ label: 'Response', lines: [responseText(response)] }]),
    ],
  });
  const isVisible = (subject: Subject): boolean =>
    namespace === '' || subject.namespace === namespace;
  const route = routeAt(url, seen);
  if (route !== undefined && isVisible(route.owner)) {
    const { owner } = route;
    const services = route.backends
      .map((backend) => ({ kind: 'Service', namespace: backend.namespace, name: backend.service }))
      .filter(isVisible);
    const isHttps = url.protocol === 'https:';
    const concerns = ({ rule, causes = [], backend }: Symptom): boolean => {
      if (rule === ROUTE_DOWN)
        return causes.some(
          (cause) => cause.kind !== 'Service' || services.some((one) => idOf(one) === idOf(cause)),
        );
      return rule === BACKEND_MISSING
        ? route.backends.length === 0 || services.some(({ name }) => name === backend)
        : rule !== CERTIFICATE_MISSING || isHttps;
    };
    const ingress =
      isHttps && owner.kind === 'Ingress'
        ? view.get('Ingress', owner.namespace, owner.name)
        : undefined;
    const secrets = ingress ? certificatesOf('Ingress', ingress) : [];
    const known = [
      ...finder.symptomsOf(owner).filter(concerns),
      ...[...services, ...secrets].flatMap(finder.symptomsOf),
    ];
    const routed = path([
      subjectText(owner),
      ...services.map((service) => serviceText(service, seen)),
    ]);
    const isExplained = finder
      .chainsOf(known)
      .some(([first]) => ['outage', 'degraded'].includes(first!.impact));
    const failure =
      response && !isExplained ? responseProblem(url, route, response, view) : undefined;
    const pods = services.flatMap(({ namespace: within, name }) => {
      const service = view.get('Service', within, name);
      return (service ? readyPodsOf(service, view) : []).slice(0, 1);
    });
    const causes = pods.flatMap((pod) => dependenciesOf(pod, view));
    const workloads = workloadsOf(pods, view);
    return [
      ...known,
      failure
        ? { ...routed, ...failure, namespace: owner.namespace, causes, workloads }
        : { ...routed, ...firewallClosure(view, hostOf(url), portOf(url)) },
    ];
  }
  const services = view.list('Service', namespace || undefined);
  const aliases = standingFor(hostOf(url), seen);
  const service =
    services.find((one) => answersAt(url, one, [])) ??
    services.find((one) => answersAt(url, one, aliases));
  if (service !== undefined) {
    const subject = subjectOf('Service', service);
    const routed = path([serviceText(subject, seen)]);
    const isExternalIP =
      service.spec?.externalIPs?.includes(hostOf(url)) === true &&
      service.spec.ports?.some(({ port }) => port === portOf(url)) === true;
    const { isClosed, ...limit } =
      (isExternalIP ? undefined : publishingLimit(hostOf(url), seen)) ?? {};
    const closure = isInternal(url, service)
      ? undefined
      : firewallClosure(view, hostOf(url), portOf(url), subject.namespace);
    const closed = {
      rule: 'not-published',
      impact: 'outage',
      title: `${subjectText(subject)} is not published at ${url.host}`,
    } as const;
    return [
      ...finder.symptomsOf(subject),
      { ...routed, ...limit, ...(isClosed === true ? closed : closure) },
    ];
  }
  // An Ingress that is not served at all is in no route table.
  const ingresses = view.list('Ingress', namespace || undefined);
  const hostsOf = ({ spec }: Stored<'Ingress'>): readonly string[] =>
    (spec?.rules ?? []).flatMap(({ host }) => host ?? []);
  const named = ingresses.filter((ingress) => hostsOf(ingress).includes(url.hostname));
  const rejected = named
    .flatMap((ingress) => finder.symptomsOf(subjectOf('Ingress', ingress)))
    .filter(({ rule }) => rule === 'route-rejected');
  if (rejected.length > 0) return rejected;
  const similar = closestTo(url.hostname, [...new Set(ingresses.flatMap(hostsOf))], (host) => host);
  const hint =
    named.length > 0
      ? `no rule for this host matches the path ${url.pathname}`
      : similar && `there is one for ${similar}`;
  return [
    {
      ...base,
      namespace: namespace || formerNamespaceOf(url.hostname, seen),
      rule: 'no-route',
      impact: 'outage',
      title: `No Ingress, route or Service${namespace && ` in namespace ${namespace}`} answers ${url.href}`,
      why: hint,
      remedies: [
        runRemedy(
          'See the hosts that are served',
          namespace,
          'get',
          'ingresses',
          ...(namespace === '' ? ['-A'] : []),
        ),
      ],
    },
  ];
}
