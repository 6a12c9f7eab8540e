// A zone with 500 stand-ins that is asked for ten times the pods that two cores can start. Needs an idle machine.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { untilIdle } from '../bench/scale/forked-peer.ts';
import { churnPods, type ChurnFigures } from '../bench/scale/pod-churn.ts';
import { startScaleZone } from '../bench/scale/scale-zone.ts';
import { needsLinux } from '../skip-because.ts';
import { temporaryDirectory } from './cluster.ts';

const SIZE = { pods: 3_000, nodes: 500, standIns: 500, services: 100, events: 1_000 };
/** Pods a second. */
const CAPACITY = 25;
const HARM = /"status":"dead"|the Raft leader changed|"duty released".*"why":"the lease/;

describe('an overloaded zone', function () {
  this.timeout(900_000);
  const stops: (() => Promise<unknown>)[] = [];
  before(function () {
    needsLinux(this);
  });
  after(async () => {
    for (const stop of stops.toReversed()) await stop();
  });

  it('keeps its leader, members and leases, starts all pods that it accepts, and recovers', async () => {
    const { path: directory, remove } = temporaryDirectory();
    stops.push(async () => remove());
    const zone = await startScaleZone(
      { directory, size: SIZE, fullPeers: 4, isProfiled: false },
      stops,
    );
    const harm = (): readonly string[] =>
      zone.full
        .flatMap(({ name }) => readFileSync(`${directory}/${name}.log`, 'utf8').split('\n'))
        .filter((line) => HARM.test(line));
    const churn = async (rate: number, seconds: number): Promise<ChurnFigures> => {
      await Promise.all(zone.full.map(({ report }) => untilIdle(report)));
      const before = harm();
      const figures = await churnPods(zone.api, rate, seconds * 1_000);
      process.stdout.write(`      ${rate} a second: ${JSON.stringify(figures)}\n`);
      assert.deepEqual(harm(), before);
      assert.equal(figures.failedRequests, 0);
      assert.equal(figures.podsStarted, figures.podsCreated);
      return figures;
    };
    const peak = await churn(CAPACITY, 30);
    const overloaded = await churn(10 * CAPACITY, 40);
    assert.ok(overloaded.startsPerSecond > peak.startsPerSecond / 2);
    assert.equal((await churn(CAPACITY / 2, 10)).refusedRequests, 0);
  });
});
