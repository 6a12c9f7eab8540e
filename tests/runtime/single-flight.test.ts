import assert from 'node:assert/strict';
import { describe, it } from 'mocha';
import { createSingleFlight } from '../../runtime/index.ts';

describe('work that many ask for at once', () => {
  it('is done once for each key, and again for calls after it ended', async () => {
    const once = createSingleFlight<string>();
    let count = 0;
    const work = async (): Promise<string> => `answer ${++count}`;
    assert.deepEqual(await Promise.all([once('a', work), once('a', work), once('b', work)]), [
      'answer 1',
      'answer 1',
      'answer 2',
    ]);
    assert.equal(await once('a', work), 'answer 3');
  });

  it('fails for all who asked, and may be tried again', async () => {
    const once = createSingleFlight<string>();
    const fail = () => Promise.reject(new Error('no'));
    const both = await Promise.allSettled([once('a', fail), once('a', async () => 'yes')]);
    assert.deepEqual(
      both.map(({ status }) => status),
      ['rejected', 'rejected'],
    );
    assert.equal(await once('a', async () => 'yes'), 'yes');
  });
});
