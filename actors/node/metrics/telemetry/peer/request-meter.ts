// The metrics of API requests, under Kubernetes' names, so that its dashboards work.

import { createHistogram, type Histogram } from './histogram.ts';
import type { Labels, MetricFamily, Sample } from './metric-family.ts';

/** In seconds: reads from the replica are below the first bound, and a write without a quorum fails before the last. */
const DURATION_BOUNDS = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];

/** An answered request; its labels are from a bounded set, whatever clients ask for. */
export interface MeteredRequest {
  /** Such as `LIST`. */
  readonly verb: string;
  readonly group: string;
  readonly resource: string;
  readonly subresource: string;
  readonly code: number;
  /** The time until the answer began. */
  readonly seconds: number;
}

interface Row {
  readonly labels: Labels;
  readonly durations: Histogram;
  readonly byCode: Map<number, number>;
}

export interface RequestMeter {
  readonly record: (request: MeteredRequest) => void;
  readonly families: () => readonly MetricFamily[];
}

export function createRequestMeter(): RequestMeter {
  const rows = new Map<string, Row>();
  return {
    record: ({ code, seconds, verb, group, resource, subresource }) => {
      const key = `${verb} ${group}/${resource}/${subresource}`;
      const row = rows.getOrInsertComputed(key, () => {
        const labels = { verb, group, resource, subresource };
        return { labels, durations: createHistogram(DURATION_BOUNDS), byCode: new Map() };
      });
      row.durations.observe(seconds);
      row.byCode.set(code, (row.byCode.get(code) ?? 0) + 1);
    },
    families: () => [
      {
        name: 'apiserver_request_total',
        help: 'Requests answered by this peer.',
        type: 'counter',
        samples: [...rows.values()].flatMap(({ labels, byCode }) =>
          [...byCode].map(([code, value]): Sample => {
            return { labels: { ...labels, code: String(code) }, value };
          }),
        ),
      },
      {
        name: 'apiserver_request_duration_seconds',
        help: 'Time until the response began; a watch has begun when its first events can be sent.',
        type: 'histogram',
        samples: [...rows.values()].flatMap(({ labels, durations }) => durations.samples(labels)),
      },
    ],
  };
}
