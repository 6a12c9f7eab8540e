// Clients that do not read a long response: only as many are served as fit in memory, and the others get an error.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { json } from 'node:stream/consumers';
import { createSendBudget } from '../../../../actors/api/http/send-budget.ts';
import { createHttpsFixture, realClock, type HttpsFixture } from './https-fixture.ts';

const MAPS = '/api/v1/namespaces/default/configmaps';
const MEBIBYTE = 1 << 20;
/** Room for two long answers. */
const MEMORY_BYTES = 8 * MEBIBYTE;
/** Together more than the buffers of both ends take. */
const LARGE = { count: 24, length: 900_000 };

describe('slow readers of a long list', () => {
  let https: HttpsFixture;
  const slow: IncomingMessage[] = [];

  beforeEach(async () => {
    https = await createHttpsFixture(realClock, { memoryBytes: MEMORY_BYTES });
    const data = { text: '🪿'.repeat(LARGE.length / 4) };
    for (let i = 0; i < LARGE.count; i++) {
      await https.fixture.json('POST', MAPS, { metadata: { name: `large-${i}` }, data });
    }
  });
  afterEach(() => https.server.close(0));

  it('are refused with 429 once the memory for them is used, and served when one has gone', async () => {
    const list = (): Promise<IncomingMessage> => https.open({ path: MAPS, identity: https.admin });
    for (let i = 0; i < 2; i++) slow.push((await list()).pause());
    const refused = await https.call({ path: MAPS, identity: https.admin });
    assert.equal(refused.status, 429);
    assert.match(refused.body, /as many as this peer has memory for: try again/);
    const small = await https.call({ path: `${MAPS}/none`, identity: https.admin });
    assert.equal(small.status, 404);
    slow[0]!.destroy();
    await once(slow[0]!, 'close');
    let whole = await list();
    // The server notices the closed client with a short delay.
    while (whole.statusCode === 429) whole = await list();
    const { items } = (await json(whole)) as { items: { data: { text: string } }[] };
    assert.equal(items.length, LARGE.count);
    assert.ok(items.every(({ data }) => data.text === '🪿'.repeat(LARGE.length / 4)));
    slow[1]!.destroy();
  });

  it('each get a smaller buffer as their number grows', () => {
    const room = createSendBudget(400 * MEBIBYTE);
    const shares = Array.from({ length: 40 }, () => {
      room.beginResponse();
      return room.responseBytes();
    });
    assert.equal(shares[0], MEBIBYTE);
    assert.ok(shares.every((share, at) => at === 0 || share <= shares[at - 1]!));
    assert.ok(shares.at(-1)! * 40 <= 400 * MEBIBYTE * (1 / 16));
  });
});
