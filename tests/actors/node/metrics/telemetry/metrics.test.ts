// What a peer measures, as Prometheus reads it.

import assert from 'node:assert/strict';
import { eventLoopActor } from '../../../../../actors/node/metrics/telemetry/event-loop-actor.ts';
import { createHistogram } from '../../../../../actors/node/metrics/telemetry/peer/histogram.ts';
import { printMetrics } from '../../../../../actors/node/metrics/telemetry/peer/metric-family.ts';
import {
  counterMetrics,
  memberMetrics,
  podMetrics,
  replicaMetrics,
} from '../../../../../actors/node/metrics/telemetry/peer/peer-metrics.ts';
import type { Member } from '../../../../../mesh/index.ts';
import { createActorSystem } from '../../../../../runtime/index.ts';
import { asStored } from '../../../../stored-objects.ts';
import { createRingLogger } from '../../../../runtime/simulator/ring-logger.ts';
import { createSimulation } from '../../../../runtime/simulator/simulation.ts';

describe('measurements', () => {
  it('are printed as Prometheus reads them', () => {
    const histogram = createHistogram([0.1, 1]);
    for (const value of [0.05, 0.1, 0.5, 7]) histogram.observe(value);
    const samples = histogram.samples({ path: 'a"b\\c\nd' });
    const labels = 'path="a\\"b\\\\c\\nd"';
    assert.deepEqual(
      printMetrics([{ name: 'took', help: 'Time.', type: 'histogram', samples }]).split('\n'),
      [
        '# HELP took Time.',
        '# TYPE took histogram',
        `took_bucket{${labels},le="0.1"} 2`,
        `took_bucket{${labels},le="1"} 3`,
        `took_bucket{${labels},le="+Inf"} 4`,
        `took_sum{${labels}} 7.65`,
        `took_count{${labels}} 4`,
        '',
      ],
    );
  });

  it('cover the zone, the cluster, and the pods of this peer', () => {
    const status = {
      role: 'follower',
      term: 7,
      leader: 'b',
      appliedIndex: 41,
      revision: 40,
      voters: ['a', 'b', 'c'],
      learners: [],
      witnesses: [],
      staleMs: 1_500,
    } as const;
    const members = ['alive', 'alive', 'suspect'].map((one) => ({ status: one }) as Member);
    const pods = ['Running', 'Running', 'Failed'].map((phase) => asStored({ status: { phase } }));
    const view = { podsOnNode: (node: string) => (node === 'one' ? pods : []) };
    const text = printMetrics([
      ...replicaMetrics('a', status),
      ...memberMetrics(members),
      ...podMetrics('one', view),
      ...counterMetrics({
        watches: 3,
        seated: 2,
        waiting: 1,
        levels: [{ name: 'system', seats: 74 }],
      }),
    ]);
    for (const line of [
      'skein_raft_has_leader 1',
      'skein_raft_is_leader 0',
      'skein_raft_term 7',
      'skein_raft_applied_index 41',
      'skein_raft_stale_seconds 1.5',
      'skein_raft_replicas{role="voter"} 3',
      'skein_members{status="alive"} 2',
      'skein_members{status="dead"} 0',
      'skein_pods{phase="Running"} 2',
      'skein_pods{phase="Pending"} 0',
      'apiserver_longrunning_requests{verb="WATCH"} 3',
      'apiserver_flowcontrol_nominal_limit_seats{priority_level="system"} 74',
    ]) {
      assert.ok(text.includes(`\n${line}\n`), `${line} is not in\n${text}`);
    }
  });

  it('report the event loop lag', async () => {
    const simulation = createSimulation(1);
    const host = simulation.peer('a');
    const { clock, random, dispatcher } = host;
    const log = createRingLogger(clock, 10);
    const onFailure = (): void => assert.fail('the actor failed');
    const system = createActorSystem({ peer: 'a', clock, random, dispatcher, log, onFailure });
    const lags: number[] = [];
    const observe = (seconds: number): void => void lags.push(seconds);
    system.spawn('event-loop', eventLoopActor, { lags: { observe } }, { directive: 'stop' });
    await simulation.run({ untilMs: 1_500 });
    host.freeze();
    await simulation.run({ untilMs: 4_500 });
    host.resume();
    await simulation.run({ untilMs: 5_000 });
    assert.deepEqual(lags.map(Math.round), [0, 3]);
  });
});
