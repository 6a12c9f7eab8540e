// Collects all metrics of a peer for Prometheus to scrape.

import type { StoreStatus } from '../../../../../consensus/index.ts';
import type { Member } from '../../../../../mesh/index.ts';
import type { ObjectView } from '../../../../objects/objects.ts';
import { createHistogram, type Histogram } from './histogram.ts';
import { EXPOSITION_TYPE, printMetrics, type MetricFamily } from './metric-family.ts';
import type { RequestCounters } from './peer-metrics.ts';
import { counterMetrics, memberMetrics, podMetrics, replicaMetrics } from './peer-metrics.ts';
import { createRequestMeter, type RequestMeter } from './request-meter.ts';
import type { WebhookMeter } from './webhook-meter.ts';

/** The bucket bounds, in seconds. */
const LAG_BOUNDS = [0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5];

export interface ExpositionOptions {
  readonly name: string;
  readonly version: string;
  readonly store: { readonly status: () => StoreStatus };
  readonly mesh: { readonly self: string; readonly members: () => readonly Member[] };
  readonly view: Pick<ObjectView, 'podsOnNode'>;
  readonly webhooks: Pick<WebhookMeter, 'families'>;
  readonly measureProcess: () => readonly MetricFamily[];
}

export interface Exposition {
  readonly requests: Pick<RequestMeter, 'record'>;
  /** How late the timers of this process are, in seconds. */
  readonly lags: Histogram;
  readonly print: (counters: RequestCounters) => { readonly type: string; readonly text: string };
}

export function createExposition(options: ExpositionOptions): Exposition {
  const { name, version, store, mesh, view } = options;
  const requests = createRequestMeter();
  const lags = createHistogram(LAG_BOUNDS);
  const families = (counters: RequestCounters): readonly MetricFamily[] => [
    {
      name: 'skein_build_info',
      help: 'Build information of this peer; always 1.',
      type: 'gauge',
      samples: [{ labels: { version }, value: 1 }],
    },
    ...replicaMetrics(mesh.self, store.status()),
    ...memberMetrics(mesh.members()),
    ...podMetrics(name, view),
    ...requests.families(),
    ...options.webhooks.families(),
    ...counterMetrics(counters),
    {
      name: 'skein_event_loop_lag_seconds',
      help: 'Delay of timers, sampled once a second.',
      type: 'histogram',
      samples: lags.samples(),
    },
    ...options.measureProcess(),
  ];
  return {
    requests,
    lags,
    print: (counters) => ({ type: EXPOSITION_TYPE, text: printMetrics(families(counters)) }),
  };
}
