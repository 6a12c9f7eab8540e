import assert from 'node:assert/strict';
import { withPullProgress } from '../../../../actors/node/containers/pod/pull-progress.ts';
import type { Download, EngineContent } from '../../../../actors/objects/images/engine-content.ts';
import { wait } from '../../../../runtime/index.ts';
import { createSimulation } from '../../../runtime/simulator/simulation.ts';

async function reportsOf(pullMs: number, answers: readonly Download[][]): Promise<string[]> {
  const simulation = createSimulation('pull');
  const { clock } = simulation.peer('peer');
  const reports: string[] = [];
  const downloads = async (): Promise<readonly Download[]> => answers[reports.length]!;
  const pulled = withPullProgress(
    wait(clock, pullMs).then(() => ({ image: 'web' })),
    { downloads } as EngineContent,
    clock,
    (text) => reports.push(text),
  );
  await simulation.run({ untilMs: pullMs + 60_000 });
  assert.deepEqual(await pulled, { image: 'web' });
  return reports;
}

describe('the progress of a pull', () => {
  it('is not reported for a quick one', async () =>
    assert.deepEqual(await reportsOf(4_000, []), []));

  it('is reported every five seconds until the pull ends', async () => {
    const layer = (offset: number, total: number): Download => ({ ref: 'a', offset, total });
    assert.deepEqual(
      await reportsOf(16_000, [[layer(1e6, 5e6), layer(9e6, 80e6)], [layer(60e6, 80e6)], []]),
      [
        'its machine is downloading 2 layers, and has 10 of 85 MB',
        'its machine is downloading a layer, and has 60 of 80 MB',
        'its machine is unpacking it, or waits for its source',
      ],
    );
  });
});
