// A replica that stops answering gets no visitors while others answer, and gets them again when it answers a probe.

import assert from 'node:assert/strict';
import { startServerExclusion } from '../../../../actors/node/ingress/exclusion/server-exclusion.ts';
import type { ServerActivity } from '../../../../actors/node/ingress/proxy-activity.ts';
import type { ProxySection } from '../../../../actors/node/ingress/proxy-site.ts';
import type { HttpRoutes } from '../../../../actors/objects/ingress/http-routes.ts';
import { createActorSystem, createImmediateDispatcher } from '../../../../runtime/index.ts';
import { createTestClock, createTestLog, createTestRandom } from '../../api/api-fixture.ts';

const ADDRESSES = ['10.0.0.1', '10.0.0.2', '10.0.0.3'];
const SECTION: ProxySection = {
  name: 'web',
  service: 'shop/web',
  lines: [],
  serverOptions: '',
  servers: ADDRESSES.map((address) => ({ address, port: 80, weight: 1 })),
};
const ROUTE = {
  host: 'shop.test',
  port: 80,
  path: { type: 'prefix', path: '/' },
  settings: {},
  backends: [{ namespace: 'shop', service: 'web' }],
};

function openProxy() {
  const clock = createTestClock();
  const system = createActorSystem({
    peer: 'one',
    onFailure: (error) => assert.fail(error),
    clock,
    random: createTestRandom(),
    log: createTestLog(),
    dispatcher: createImmediateDispatcher(),
  });
  const counts = ADDRESSES.map((address) => ({ address, sent: 0, answered: 0 }));
  /** The servers that answer no visitor, and those that answer no probe. */
  const hung = { visitors: new Set<string>(), probes: new Set<string>() };
  let inUse = ADDRESSES;
  let readings = 0;
  const exclude = startServerExclusion({
    proxy: {
      traffic: async () =>
        new Map([['shop/web', [counts.reduce((sum, { answered }) => sum + answered, 0)]]]),
      activity: async () => {
        readings++;
        const servers = counts.map(
          (one) =>
            ({
              ...one,
              section: 'web',
              slot: one.address,
              isInUse: inUse.includes(one.address),
            }) as ServerActivity,
        );
        return [{ pid: 1, servers, failures: new Map(), pauses: new Map() }];
      },
    },
    routes: () => ({ hosts: [{ routes: [ROUTE] }] }) as unknown as HttpRoutes,
    sendRequest: async (_url, { address }) =>
      hung.probes.has(address) ? { error: 'timeout' } : { status: 404 },
    changed: () => void (inUse = exclude([SECTION])[0]!.servers.map(({ address }) => address)),
    clock,
    spawn: system.spawn,
  });
  exclude([SECTION]);
  return {
    hung,
    inUse: () => inUse,
    readings: () => readings,
    /** Each server in use gets a request a second. Resolves with how many got no response. */
    visit: async (seconds: number, rate = 1): Promise<number> => {
      let lost = 0;
      for (let second = 0; second < seconds; second++) {
        for (const server of counts.filter(({ address }) => inUse.includes(address))) {
          server.sent += rate;
          if (hung.visitors.has(server.address)) lost += rate;
          else server.answered += rate;
        }
        await clock.advance(1_000);
      }
      return lost;
    },
  };
}

describe('the exclusion of a replica', () => {
  it('begins within 25 s of its last response, and ends when it answers again', async () => {
    const { hung, inUse, visit } = openProxy();
    await visit(60);
    for (const set of Object.values(hung)) set.add('10.0.0.2');
    assert.ok((await visit(200)) <= 25);
    assert.deepEqual(inUse(), ['10.0.0.1', '10.0.0.3']);
    for (const set of Object.values(hung)) set.clear();
    await visit(10);
    assert.deepEqual(inUse(), ADDRESSES);
  });

  it('lasts longer each time, if it answers only probes', async () => {
    const { hung, visit } = openProxy();
    hung.visitors.add('10.0.0.2');
    const early = await visit(300);
    await visit(900);
    assert.ok((await visit(300)) < early / 2);
  });

  it('does not begin while no replica answers', async () => {
    const { hung, inUse, visit } = openProxy();
    await visit(60);
    for (const address of ADDRESSES) hung.visitors.add(address);
    await visit(120);
    assert.deepEqual(inUse(), ADDRESSES);
  });

  it('reads no servers of an idle proxy', async () => {
    const { readings, visit } = openProxy();
    await visit(600, 0);
    assert.equal(readings(), 0);
  });
});
