// The usage metrics of a claim describe the claim, also when its volume is a directory on a shared disk.

import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { directoryUsage } from '../../../../../actors/node/containers/volumes/disk/directory-usage.ts';
import { createDirectoryMeter } from '../../../../../actors/node/metrics/telemetry/exporters/directory-meter.ts';
import { claimSeries } from '../../../../../actors/node/metrics/telemetry/exporters/machine-text.ts';
import { createClaimMeter } from '../../../../../actors/node/metrics/telemetry/exporters/measure-machine.ts';
import type { MetricFamily } from '../../../../../actors/node/metrics/telemetry/peer/metric-family.ts';
import { createSystemClock, wait } from '../../../../../runtime/index.ts';
import { eventually } from '../../../../until.ts';
import { createSimulation } from '../../../../runtime/simulator/simulation.ts';

const MIB = 1024 ** 2;

const bytesOf = (families: readonly MetricFamily[]): readonly (number | undefined)[] =>
  ['capacity', 'used', 'available'].map(
    (what) =>
      families.find(({ name }) => name === `kubelet_volume_stats_${what}_bytes`)?.samples[0]?.value,
  );

describe('the usage of a claim', () => {
  it('is that of its directory', async () => {
    const path = mkdtempSync(join(tmpdir(), 'skein-claim-'));
    writeFileSync(join(path, 'data'), Buffer.alloc(3 * MIB, 'data'));
    const measure = createClaimMeter(directoryUsage, createSystemClock());
    const claim = { namespace: 'shop', claim: 'data', path, claimedBytes: 10 * MIB };
    const bytes = await eventually(
      async () => bytesOf(await measure([claim])),
      ([capacity]) => capacity !== undefined,
    ).finally(() => rmSync(path, { recursive: true }));
    assert.deepEqual(
      bytes.map((value) => Math.round(value! / MIB)),
      [10, 3, 7],
    );
  });

  it('has no more free space than the disk, and is that of the file system if it has its own', () => {
    const disk = { sizeBytes: 100, freeBytes: 6, availableBytes: 5, files: 9, filesFree: 1 };
    const claim = { namespace: 'shop', claim: 'data', path: '/data', claimedBytes: 50, ...disk };
    const inDirectory = (bytes: number): readonly (number | undefined)[] =>
      bytesOf(claimSeries([{ ...claim, mountpoint: '/', directory: { bytes, inodes: 1 } }]));
    assert.deepEqual(inDirectory(10), [50, 10, 5]);
    assert.deepEqual(inDirectory(70), [50, 70, 0]);
    assert.deepEqual(bytesOf(claimSeries([{ ...claim, mountpoint: '/data' }])), [100, 94, 5]);
  });

  it('is known at the first request if counting is quick, and holds up no request for long', async () => {
    const simulation = createSimulation('claims');
    const { clock } = simulation.peer('a');
    const meter = createDirectoryMeter(async (path) => {
      await wait(clock, path === 'large' ? 60_000 : 100);
      return { bytes: 1, inodes: 1 };
    }, clock);
    const known: string[] = [];
    void meter(['small', 'large']).then((sizes) => known.push(...sizes.keys()));
    await simulation.run({ untilMs: 2_000 });
    assert.deepEqual(known, ['small']);
  });

  it('is measured less often where counting takes long', async () => {
    let nowMs = 0;
    const measured: string[] = [];
    const meter = createDirectoryMeter(
      async (path) => {
        measured.push(path);
        if (path === 'large') nowMs += 10_000;
        return { bytes: 1, inodes: 1 };
      },
      { ...createSystemClock(), monotonicMs: () => nowMs },
    );
    for (const atMs of [0, 30_000, 100_000, 600_000]) {
      nowMs = atMs;
      await meter(['small', 'large']);
      await nextTurn();
    }
    assert.deepEqual(measured, ['small', 'large', 'small', 'small', 'large']);
    assert.deepEqual([...(await meter(['small'])).keys()], ['small']);
  });
});
