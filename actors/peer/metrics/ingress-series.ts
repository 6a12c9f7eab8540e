// The request totals of the ingress proxy, as metrics. Pure.

import { BOUNDS_MS, CLASSES, type TrafficTotals } from '../../node/ingress/proxy-traffic.ts';
import type { MetricFamily, Sample } from '../../node/metrics/telemetry/peer/metric-family.ts';
import type { ServerTotals } from '../../node/ingress/server-traffic.ts';
import { localPodsByAddress } from '../../node/ingress/holds/service-readiness.ts';
import type { ObjectView } from '../../objects/objects.ts';

type Counter = 'responses' | 'errors' | 'unanswered' | 'seconds';

export function trafficSeries(totals: TrafficTotals): readonly MetricFamily[] {
  const requests: Sample[] = [];
  const latencies: Sample[] = [];
  for (const [key, counts] of totals) {
    const [namespace, service] = key.split('/') as [string, string];
    const labels = { namespace, service };
    for (const [i, code] of CLASSES.entries()) {
      requests.push({ labels: { ...labels, code }, value: counts[i]! });
    }
    let value = 0;
    for (const [i, count] of counts.slice(CLASSES.length).entries()) {
      const le = i < BOUNDS_MS.length ? String(BOUNDS_MS[i]! / 1_000) : '+Inf';
      value += count;
      latencies.push({ suffix: '_bucket', labels: { ...labels, le }, value });
    }
    latencies.push({ suffix: '_count', labels, value });
  }
  return [
    {
      name: 'skein_ingress_requests_total',
      help: 'Completed requests through the ingress proxy, by status class.',
      type: 'counter',
      samples: requests,
    },
    {
      name: 'skein_ingress_response_duration_seconds',
      help: "Time from a request's headers to the headers of the pod's response.",
      type: 'histogram',
      samples: latencies,
    },
  ];
}

/** The label `pod` would let a pod export these series in the name of a proxy, so they have `target_pod`. */
export function serverSeries(
  { servers, abandoned }: ServerTotals,
  view: ObjectView,
): readonly MetricFamily[] {
  const pods = [...Map.groupBy(servers.values(), ({ service }) => service)].flatMap(
    ([key, own]) => {
      const [namespace, service] = key.split('/') as [string, string];
      const names = localPodsByAddress(view, namespace, service.split(','));
      return own.flatMap((counts) => {
        const name = names.get(counts.address);
        return name === undefined
          ? []
          : { labels: { namespace, service, target_pod: name }, counts };
      });
    },
  );
  const counter = (name: string, help: string, field: Counter): MetricFamily => ({
    name: `skein_ingress_pod_${name}_total`,
    help,
    type: 'counter',
    samples: pods.map(({ labels, counts }) => ({ labels, value: counts[field] })),
  });
  return [
    {
      name: 'skein_ingress_abandoned_requests_total',
      help: 'Requests whose client left before the response began.',
      type: 'counter',
      samples: [...abandoned].map(([key, value]) => {
        const [namespace, service] = key.split('/') as [string, string];
        return { labels: { namespace, service }, value };
      }),
    },
    counter('responses', 'Responses of a pod to the ingress proxy.', 'responses'),
    counter('errors', 'Responses of a pod with a status of 500 or more.', 'errors'),
    counter('unanswered', 'Requests to a pod that ended without a response.', 'unanswered'),
    counter(
      'response_seconds',
      "Estimated time until the headers of a pod's responses.",
      'seconds',
    ),
    {
      name: 'skein_ingress_pod_excluded',
      help: 'Present while the proxy sends no requests to a pod that has stopped answering.',
      type: 'gauge',
      samples: pods.flatMap(({ labels, counts }) =>
        counts.isExcluded ? { labels, value: 1 } : [],
      ),
    },
  ];
}
