// Which counts of requests are an outage, and whose errors they are.

import assert from 'node:assert/strict';
import type { Stored } from '../../../../actors/kinds/kinds.ts';
import {
  NO_REQUESTS,
  type RequestCounts,
} from '../../../../actors/zone/health/symptoms/request-counts.ts';
import type { Observations, Problem } from '../../../../actors/zone/health/symptoms/symptom.ts';
import { trafficProblems } from '../../../../actors/zone/health/symptoms/traffic-symptoms.ts';
import { viewOf } from '../../objects/view-of.ts';

type Counts = Partial<RequestCounts>;

function problemOf(
  latest: Counts,
  recent: Counts,
  known: readonly Problem[] = [],
  intervals: readonly Counts[] = [],
): Problem | undefined {
  const service = { metadata: { namespace: 'shop', name: 'web' } } as Stored<'Service'>;
  const seen = {
    view: viewOf([]),
    routes: () => ({ hosts: [] }),
    trafficOf: () => ({
      latest: { ...NO_REQUESTS, ...latest },
      recent: { ...NO_REQUESTS, ...recent },
      timeline: intervals.map((counts, index) => ({
        ...NO_REQUESTS,
        ...counts,
        startMs: 30_000 * index,
        endMs: 30_000 * (index + 1),
      })),
      excluded: [],
    }),
  };
  return trafficProblems(service, seen as unknown as Observations, known)[0];
}

const answered = (successes: number, serverErrors: number, clientErrors = 0): Counts => ({
  successes,
  serverErrors,
  clientErrors,
  fromPods: successes + serverErrors + clientErrors,
});

describe('the traffic of a Service', () => {
  it('is an outage after one interval of errors, whatever came before', () => {
    assert.equal(problemOf(answered(0, 30), answered(5_000, 30))?.severity, 'critical');
  });

  it('is an outage at a quiet site whose few requests all fail', () => {
    assert.equal(problemOf({}, answered(0, 10))?.impact, 'outage');
  });

  it('is degraded if a tenth of the requests keeps failing', () => {
    assert.equal(problemOf(answered(80, 20), answered(800, 200))?.severity, 'warning');
  });

  it('is no problem with a few errors, with a scanner, at night, or after recovery', () => {
    assert.equal(problemOf(answered(0, 3), answered(0, 3)), undefined);
    assert.equal(problemOf(answered(990, 10), answered(9_900, 100)), undefined);
    assert.equal(problemOf(answered(0, 0, 300), answered(0, 0, 3_000)), undefined);
    assert.equal(problemOf({}, {}), undefined);
    assert.equal(problemOf(answered(30, 0), answered(30, 270)), undefined);
  });

  it('is judged by its last requests when the visitors have left', () => {
    const impactAfter = (last: Counts): string | undefined =>
      problemOf({}, answered(30, 90), [], [answered(0, 90), last, {}])?.impact;
    assert.equal(impactAfter(answered(30, 0)), undefined);
    assert.equal(impactAfter(answered(0, 30)), 'outage');
  });

  it('has the cause and the remedy of a symptom that explains its errors', () => {
    const cause = { why: 'nothing listens at port 81', remedies: [{ text: 'Use port 80' }] };
    const known = {
      ...cause,
      rule: 'wrong-port',
      impact: 'outage',
      title: '',
      afterMs: 0,
    } as const;
    const { why, remedies } = problemOf({ serverErrors: 30 }, { serverErrors: 30 }, [known])!;
    assert.deepEqual({ why, remedies }, cause);
  });

  it("tells the proxy's errors from those of the pods", () => {
    assert.match(problemOf({ serverErrors: 30 }, { serverErrors: 30 })!.why!, /^the proxy itself/);
    assert.match(
      problemOf(answered(0, 30), answered(0, 30))!.why!,
      /^its endpoints answer with 5xx/,
    );
  });
});
