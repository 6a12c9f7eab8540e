// Two machines and a witness, as real processes: any one of the three may be killed.

import assert from 'node:assert/strict';
import type { ApiList } from '../../cli/client/watch.ts';
import { EXAMPLE, nodeOf, threeReady, untilPods } from './cluster.ts';
import { createSmallZone, untilWritten, type SmallZone } from './small-zone.ts';
import { eventually } from '../until.ts';

const namesOf = ({ items }: ApiList): readonly string[] =>
  items.map(({ metadata }) => metadata?.name ?? '').sort();

describe('two peers and a witness', function () {
  let zone: SmallZone;

  before(async () => {
    zone = createSmallZone();
    await zone.start('one');
    await Promise.all([zone.start('two'), zone.start('witness', ['--witness'])]);
  });
  after(() => zone.end());

  const threeVoters = (asked: string) =>
    eventually(
      () => zone.status(asked),
      ({ voters }) => voters.length === 3,
    );

  it('are three voters and two nodes, and say so', async () => {
    const { voters, witnesses } = await threeVoters('one');
    assert.deepEqual([...voters].sort(), ['one', 'two', 'witness']);
    assert.deepEqual(witnesses, ['witness']);
    // Each peer answers from its own view.
    await Promise.all(['two', 'witness'].map(threeVoters));
    assert.deepEqual(namesOf(await zone.at('witness').json<ApiList>({ path: '/api/v1/nodes' })), [
      'one',
      'two',
    ]);
    const peers = await zone.skein('two', ['peers']);
    assert.match(peers.out, /^witness +alive +voter,witness /m);
    const status = await zone.skein('witness', ['status']);
    assert.match(status.out, /^Role: +follower, witness$/m);
    assert.match(status.out, /^Voters: +one, two, witness \(witness\)$/m);
  });

  it('run pods on the two, asked for through the witness', async () => {
    const applied = await zone.skein('witness', ['apply', '-f', EXAMPLE]);
    assert.equal(applied.code, 0, applied.err);
    const pods = await untilPods(zone.at('witness'), threeReady());
    assert.deepEqual([...new Set(pods.map(nodeOf))].sort(), ['one', 'two']);
    // When the pod is ready, its output may not have reached its log yet.
    await eventually(
      () => zone.skein('witness', ['logs', pods[0]!.metadata?.name ?? '']),
      ({ out }) => out.includes('listening'),
    );
  });

  for (const victim of ['one', 'two']) {
    const survivor = victim === 'one' ? 'two' : 'one';

    it(`go on when ${victim} is killed: writes, and its pods on ${survivor}`, async () => {
      await threeVoters(survivor);
      await zone.kill(victim);
      await untilWritten(() => zone.at('witness'));
      await untilPods(zone.at(survivor), threeReady([victim]));
      await eventually(
        () => zone.leader('witness'),
        (leader) => leader === survivor,
      );
      await zone.start(victim);
    });
  }

  it('go on when the witness is killed, which is a witness again without being told', async () => {
    await threeVoters('one');
    await zone.kill('witness');
    await untilWritten(() => zone.at('two'));
    await zone.start('witness');
    const { witnesses, nodeAddress } = await threeVoters('witness');
    assert.deepEqual(witnesses, ['witness']);
    assert.equal(nodeAddress, undefined);
  });
});
