// Alerts in a simulated cluster: a machine dies, and a zone loses its quorum.

import assert from 'node:assert/strict';
import type { AlertNotification } from '../../actors/zone/health/notification.ts';
import { ok } from '../../runtime/index.ts';
import { call } from './api-client.ts';
import { createCluster, type Member } from './cluster.ts';

const PEERS = 3;
const MINUTE = 60_000;

describe('alerts of a simulated zone', () => {
  it('tell of a dead machine once, with what that means, and of a lost quorum by who is left', async () => {
    const received: { readonly by: string; readonly notice: AlertNotification }[] = [];
    const cluster = createCluster({
      seed: 22,
      size: PEERS,
      notifyReceiver: (member) => async (_receiver, notice) => {
        if (notice !== undefined) received.push({ by: member.name, notice });
        return ok(undefined);
      },
    });
    const { simulation } = cluster;
    const until = async (what: string, holds: () => boolean, limitMs: number): Promise<void> =>
      assert.ok(
        await simulation.run({ until: holds, limitMs }),
        `not within ${limitMs} ms: ${what}`,
      );
    const run = (ms: number) => simulation.run({ untilMs: simulation.nowMs() + ms });
    const titles = (): readonly string[] => received.map(({ notice }) => notice.title);
    cluster.members().forEach(cluster.start);
    const isWhole = (): boolean =>
      cluster.up().length === PEERS &&
      cluster.up().every(({ life }) => life.peer.store.status().voters.length === PEERS);
    await until('all vote', isWhole, 5 * MINUTE);
    let status = 0;
    const spec = { type: 'ntfy', url: 'https://ntfy.test/sim' };
    const asked = {
      method: 'POST',
      path: '/apis/skein.dev/v1/alertreceivers',
      body: { metadata: { name: 'phone' }, spec },
    } as const;
    void call(cluster, cluster.up()[0]!, asked).then((answer) => (status = answer.status));
    await until('an answer', () => status !== 0, MINUTE);
    assert.equal(status, 201);
    await run(2 * MINUTE);
    assert.deepEqual(titles(), []);

    const [, dead, next] = cluster.members() as [Member, Member, Member];
    cluster.crash(dead, 'power');
    await until('its loss is told', () => received.length > 0, 5 * MINUTE);
    await run(3 * MINUTE);
    assert.deepEqual(titles(), [`[sim] Machine ${dead.name} is lost`]);
    assert.match(
      received[0]!.notice.text,
      /- If one more voter is lost, the zone loses its quorum/,
    );

    cluster.crash(next, 'power');
    await until('the lost quorum is told', () => received.length > 1, 3 * MINUTE);
    await run(3 * MINUTE);
    const [{ name: last }] = cluster.up() as [Member];
    assert.deepEqual(titles().slice(1), [`[sim] Nothing can be changed: ${last} has lost quorum`]);
    cluster.start(next);
    const isOver = (): boolean => titles().some((one) => one.includes('Over: Nothing can be'));
    await until('it is over', isOver, 5 * MINUTE);

    cluster.start(dead);
    await until('all are back', () => cluster.up().length === PEERS, MINUTE);
    const before = received.length;
    await run(15 * MINUTE);
    assert.deepEqual(
      titles()
        .slice(before)
        .filter((one) => !one.includes('Over: ')),
      [],
    );
    assert.ok(titles().includes(`[sim] Over: Machine ${dead.name} is lost`));
  });
});
