// The metrics of validating and mutating admission webhooks, under Kubernetes' names.

import type { CallOutcome, WebhookCall } from '../../../../admission/webhooks/webhook-call.ts';
import { createHistogram, type Histogram } from './histogram.ts';
import type { Labels, MetricFamily, Sample } from './metric-family.ts';

/** The bucket bounds, in seconds. */
const DURATION_BOUNDS = [0.005, 0.025, 0.1, 0.5, 1, 2.5, 10, 25];
/** How many webhooks have metrics. Beyond that, the least recently called one is evicted. */
const WEBHOOKS_LIMIT = 500;

/** The metrics of one webhook, with each label set keyed by its text. */
interface Row {
  readonly durations: Map<string, { readonly labels: Labels; readonly histogram: Histogram }>;
  readonly rejections: Map<string, { readonly labels: Labels; count: number }>;
  readonly passed: { readonly labels: Labels; count: number };
}

export interface WebhookMeter {
  readonly record: (call: WebhookCall) => void;
  readonly families: () => readonly MetricFamily[];
}

/** The labels of a rejection; undefined if the webhook call did not reject the request. */
function rejectionOf(outcome: CallOutcome, isIgnored: boolean): Labels | undefined {
  switch (outcome.type) {
    case 'allowed':
      return undefined;
    case 'denied':
      return { error_type: 'no_error', rejection_code: String(outcome.code) };
    case 'unusable':
      return { error_type: 'apiserver_internal_error', rejection_code: '0' };
    case 'failed':
      if (isIgnored) return undefined;
      return { error_type: 'calling_webhook_error', rejection_code: String(outcome.code) };
  }
}

function found<T>(known: Map<string, T>, labels: Labels, create: () => T): T {
  const key = JSON.stringify(labels);
  return known.getOrInsertComputed(key, create);
}

export function createWebhookMeter(): WebhookMeter {
  /** In order of use, most recent last. */
  const rows = new Map<string, Row>();
  const all = <T>(of: (row: Row) => Iterable<T>): readonly T[] =>
    [...rows.values()].flatMap((row) => [...of(row)]);
  const counted = ({ labels, count: value }: Row['passed']): Sample => ({ labels, value });

  const record: WebhookMeter['record'] = (call) => {
    const { name, mayPatch, isIgnored, operation, seconds, outcome } = call;
    const own = { name, type: mayPatch ? 'admit' : 'validating' };
    const key = `${own.type} ${name}`;
    const row = rows.get(key) ?? {
      durations: new Map(),
      rejections: new Map(),
      passed: { labels: own, count: 0 },
    };
    rows.delete(key);
    rows.set(key, row);
    if (rows.size > WEBHOOKS_LIMIT) rows.delete(rows.keys().next().value!);

    const rejection = rejectionOf(outcome, isIgnored);
    const timed = { ...own, operation, rejected: String(rejection !== undefined) };
    const create = () => ({ labels: timed, histogram: createHistogram(DURATION_BOUNDS) });
    found(row.durations, timed, create).histogram.observe(seconds);
    if (rejection !== undefined) {
      const labels = { ...own, operation, ...rejection };
      found(row.rejections, labels, () => ({ labels, count: 0 })).count++;
    } else if (outcome.type === 'failed') row.passed.count++;
  };

  const families = (): readonly MetricFamily[] => [
    {
      name: 'apiserver_admission_webhook_admission_duration_seconds',
      help: 'Time until a webhook has answered.',
      type: 'histogram',
      samples: all(({ durations }) => durations.values()).flatMap(({ labels, histogram }) =>
        histogram.samples(labels),
      ),
    },
    {
      name: 'apiserver_admission_webhook_rejection_count',
      help: 'Requests that a webhook refused, or that were refused because it failed.',
      type: 'counter',
      samples: all(({ rejections }) => rejections.values()).map(counted),
    },
    {
      name: 'apiserver_admission_webhook_fail_open_count',
      help: 'Requests that passed although a webhook failed.',
      type: 'counter',
      samples: all(({ passed }) => (passed.count === 0 ? [] : [passed])).map(counted),
    },
  ];
  return { record, families };
}
