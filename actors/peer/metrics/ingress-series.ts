// The request totals of the ingress proxy, as metrics. Pure.

import { BOUNDS_MS, CLASSES, type TrafficTotals } from '../../node/ingress/proxy-traffic.ts';
import type { MetricFamily, Sample } from '../../node/metrics/telemetry/peer/metric-family.ts';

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
