// A StatefulSet on real peers: its pod writes heartbeats to a file, which shows that two instances never ran at once.

import assert from 'node:assert/strict';
import { nodeOf, isReady, untilPods } from './cluster.ts';
import { createSmallZone, type SmallZone } from './small-zone.ts';
import { createWriterBook } from './writer-journal.ts';
import { eventually } from '../until.ts';

const names = ['ada', 'bob', 'cyd'];

describe('a single writer on real peers', function () {
  let zone: SmallZone;
  const book = createWriterBook();

  before(async () => {
    zone = createSmallZone();
    for (const name of names) await zone.start(name);
    await eventually(
      () => zone.status('ada'),
      ({ voters }) => voters.length === 3,
    );
  });
  after(async () => {
    await zone.end();
    book.remove();
  });

  const isOne = (pods: Parameters<Parameters<typeof untilPods>[1]>[0]): boolean =>
    pods.length === 1 && isReady(pods[0]!);

  it('runs again after the death of its peer, and not before the old one has ended', async () => {
    await book.open(zone, 'ada', 'none');
    const [pod] = await untilPods(zone.at('ada'), isOne);
    const victim = nodeOf(pod!);
    await book.judgeLoss(victim, () => zone.kill(victim));
    await zone.start(victim);
  });

  it('whose disruption budget is spent holds a drain up, which says so', async () => {
    const [asked] = names as [string];
    const budget = {
      apiVersion: 'policy/v1',
      kind: 'PodDisruptionBudget',
      metadata: { name: 'db' },
      spec: { minAvailable: 1, selector: { matchLabels: { app: 'db' } } },
    };
    const path = '/apis/policy/v1/namespaces/default/poddisruptionbudgets';
    await zone.at(asked).json({ method: 'POST', path, body: budget });
    const [pod] = await untilPods(zone.at(asked), isOne);
    const held = await zone.skein(asked, ['drain', nodeOf(pod!), '--timeout', '5s']);
    assert.equal(held.code, 1, held.out);
    assert.match(held.err, /disruption budget db needs 1 healthy pods and has 1 currently/);
    await zone.at(asked).json({ method: 'DELETE', path: `${path}/db` });
    const drained = await zone.skein(asked, ['drain', nodeOf(pod!)]);
    assert.equal(drained.code, 0, drained.err);
  });
});
