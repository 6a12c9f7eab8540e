// How the pods of a Service respond: to visitors, as this machine's proxy counts, and to the request of `skein why URL`.

import { mapConcurrently, type Clock } from '../../../../runtime/index.ts';
import type { HttpRoute, HttpRoutes } from '../../../objects/ingress/http-routes.ts';
import type { RequestProxy } from '../../../objects/ingress/proxy-response.ts';
import { slicesOfService } from '../../../objects/routing/service-slices.ts';
import { PROBE_TIMEOUT_LIMIT_MS, type HoldRequest, type PodResponses } from './hold-protocol.ts';
import type { ServedProxy } from './served-proxy.ts';
import { podsByAddress } from './service-readiness.ts';
import type { StopSources } from './stop-plan.ts';

/** How many requests one pod gets at a time. */
const CONCURRENT_PROBES = 4;

type Request = Extract<HoldRequest, { step: 'responses' }>;

export interface PodResponseDependencies extends StopSources {
  readonly node: string;
  readonly proxy: ServedProxy;
  readonly sendRequest: RequestProxy | undefined;
  readonly clock: Clock;
}

/** The Service's route with the shortest path, among those that reach its pods by HTTP/1.1. */
export function mainRoute(
  routes: HttpRoutes | undefined,
  { namespace, service }: Pick<Request, 'namespace' | 'service'>,
): HttpRoute | undefined {
  return (routes?.hosts ?? [])
    .flatMap((host) => host.routes)
    .filter(({ backends: [first], settings: { answer, redirect, protocol = 'http' } }) => {
      const isOwn = first?.namespace === namespace && first.service === service;
      return isOwn && (answer ?? redirect) === undefined && ['http', 'https'].includes(protocol);
    })
    .sort((a, b) => a.path.path.length - b.path.path.length || b.port - a.port)[0];
}

/** The URL as a pod gets it. */
export function urlAtPod({ host, path, settings }: HttpRoute): URL {
  const isRewritten = path.type === 'regex' || (settings.rewrite ?? settings.target) !== undefined;
  const url = new URL(
    `${settings.protocol ?? 'http'}://${host.replace(/^\*+/, 'www') || 'localhost'}`,
  );
  url.pathname = isRewritten ? '/' : path.path;
  return url;
}

async function probeLocalPods(
  deps: PodResponseDependencies,
  request: Request,
): Promise<readonly PodResponses[]> {
  const { view, node, sendRequest, clock, proxy } = deps;
  const { namespace, service, probe } = request;
  const route = mainRoute(proxy.routes(), request);
  if (probe === undefined || route === undefined || sendRequest === undefined) return [];
  const { name: portName = '' } =
    view
      .get('Service', namespace, service)
      ?.spec?.ports?.find(({ port }) => port === route.backends[0]!.port) ?? {};
  const targets = slicesOfService(view, namespace, service).flatMap(({ endpoints, ports = [] }) => {
    const port = ports.find(({ name = '' }) => name === portName)?.port;
    return endpoints.flatMap(({ targetRef }) => {
      // A hand-written slice could name any address, so that of the pod itself is used.
      const { spec, status, metadata } = view.get('Pod', namespace, targetRef?.name ?? '') ?? {};
      const isMeant = spec?.nodeName === node && probe.pods.includes(metadata!.name);
      return isMeant && port !== undefined && status?.podIP !== undefined
        ? [[metadata!.name, { address: status.podIP, port }] as const]
        : [];
    });
  });
  const hasTls = proxy
    .routes()!
    .hosts.some(({ host, port }) => host === route.host && port === 443);
  const headers = { 'x-forwarded-proto': hasTls ? 'https' : 'http' };
  const endMs = clock.monotonicMs() + probe.timeoutMs;
  return Promise.all(
    [...new Map(targets)].map(async ([pod, target]) => {
      const outcomes = await mapConcurrently(
        Array.from({ length: probe.count }, (_, i) => i),
        CONCURRENT_PROBES,
        async (i) => {
          const timeoutMs = endMs - clock.monotonicMs();
          if (timeoutMs <= 0) return [];
          const response = await sendRequest(urlAtPod(route), { ...target, headers, timeoutMs });
          if (!('error' in response)) return [response.status < 500];
          // Only a request that has had the longest time counts as failed without a response.
          const wasPatient = i < CONCURRENT_PROBES && probe.timeoutMs === PROBE_TIMEOUT_LIMIT_MS;
          return response.isTimeout === true && !wasPatient ? [] : [false];
        },
      );
      const results = outcomes.flat();
      const failures = results.filter((isGood) => !isGood).length;
      return { pod, counter: node, isProbe: true, responses: results.length, failures };
    }),
  );
}

export async function podResponses(
  deps: PodResponseDependencies,
  request: Request,
): Promise<readonly PodResponses[]> {
  const { node, proxy } = deps;
  const { namespace, service } = request;
  const probed = await probeLocalPods(deps, request);
  const [worker] = (await proxy.activity(proxy.sectionsOf(namespace, [service]))) ?? [];
  const pods = podsByAddress(deps, namespace, service);
  const counted = (worker?.servers ?? []).flatMap(
    ({ section, slot, address, isInUse, responses, failures, running }) => {
      const pod = isInUse || running > 0 ? pods.get(address) : undefined;
      const counter = `${node}/${worker!.pid}/${section}/${slot}`;
      return pod === undefined
        ? []
        : { pod, counter, isProbe: false, responses, failures, running };
    },
  );
  return [...probed, ...counted];
}
