// Collects how the pods of a Compose service respond during a deployment: to visitors, and to test requests.

import type { ResponseReport } from '../../../actors/index.ts';
import type { Client } from '../../client/client.ts';
import { addSamples, NO_SAMPLE, type Comparison, type Sample } from './release-verdict.ts';

/** How long a peer may take beyond the test requests. */
const REQUEST_TIMEOUT_MS = 10_000;

export type Source = 'visitors' | 'tests';

export interface TestRequests {
  readonly pods: readonly string[];
  readonly count: number;
  readonly timeoutMs: number;
}

export interface ResponseCounts {
  /** Adds the responses since the last reading. The first reading only sets the counters' start. Throws as a request does. */
  readonly read: (tests?: TestRequests) => Promise<void>;
  readonly compare: (source: Source, newPods: ReadonlySet<string>) => Comparison;
  /** Whether test requests were sent to one of these pods. A route for gRPC gets none. */
  readonly wasTested: (pods: ReadonlySet<string>) => boolean;
  /** Forgets the responses of these pods. */
  readonly forget: (source: Source, pods: Iterable<string>) => void;
}

export function createResponseCounts(
  client: Client,
  namespace: string,
  service: string,
): ResponseCounts {
  const totals = { visitors: new Map<string, Sample>(), tests: new Map<string, Sample>() };
  /** The last value of each counter of each pod. */
  let counters: Map<string, Sample> | undefined;

  function add({ status: { counts } }: ResponseReport, isTest: boolean): void {
    const isFirst = counters === undefined;
    counters ??= new Map();
    for (const { pod, counter, isProbe, responses, failures } of counts) {
      // The counters of a slow reading with test requests may be older than those of the last one.
      if (isTest && !isProbe && !isFirst) continue;
      const last = isProbe ? NO_SAMPLE : (counters.get(`${counter} ${pod}`) ?? NO_SAMPLE);
      if (!isProbe) counters.set(`${counter} ${pod}`, { responses, failures });
      if ((isFirst && !isProbe) || responses < last.responses) continue;
      const own = totals[isProbe ? 'tests' : 'visitors'];
      const added = { responses: responses - last.responses, failures: failures - last.failures };
      own.set(pod, addSamples(own.get(pod) ?? NO_SAMPLE, added));
    }
  }

  return {
    read: async (tests) => {
      const query = { probe: tests?.pods.join(), count: tests?.count, timeoutMs: tests?.timeoutMs };
      const timeoutMs = (tests?.timeoutMs ?? 0) + REQUEST_TIMEOUT_MS;
      const options = { query, timeoutMs, isOfOwnZone: true };
      add(await client.api.responseReports(namespace).get(service, options), tests !== undefined);
    },
    compare: (source, newPods) => {
      const sumOf = (isNew: boolean): Sample =>
        [...totals[source]]
          .filter(([pod]) => newPods.has(pod) === isNew)
          .map(([, sample]) => sample)
          .reduce(addSamples, NO_SAMPLE);
      return { old: sumOf(false), next: sumOf(true) };
    },
    wasTested: (pods) => !pods.isDisjointFrom(totals.tests),
    forget: (source, pods) => {
      for (const pod of pods) totals[source].delete(pod);
    },
  };
}
