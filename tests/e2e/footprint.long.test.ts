// What whole peers cost: the wake-ups of an idle zone, and memory after a burst of writes. Needs an idle machine.

import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import { clientOf } from '../../cli/machines/demo/demo-cluster.ts';
import { readKubeconfig } from '../../cli/client/kubeconfig/kubeconfig.ts';
import { mapConcurrently } from '../../runtime/index.ts';
import { fieldOf } from '../bench/peers/family-cost.ts';
import { inLoopbackZone } from '../bench/peers/loopback-zone.ts';
import { PROGRAM } from '../program.ts';
import { needsLinux } from '../skip-because.ts';
import { CONFIG_MAPS, times } from './small-heap-peer.ts';

/** Duties have spread by then. */
const SETTLE_MS = 45_000;
const WINDOW_SECONDS = 30;
const WAKEUPS_LIMIT = 20;
const PRIVATE_LIMIT_MB = 140;

/** The main thread has the id of its process. */
const sleepsOf = (pid: number): number =>
  fieldOf(`/proc/${pid}/task/${pid}/status`, 'voluntary_ctxt_switches');

describe('the footprint of peers', function () {
  this.timeout(600_000);
  before(function () {
    needsLinux(this);
  });

  it(`is at most ${WAKEUPS_LIMIT} wake-ups a second on each main thread of an idle zone`, () =>
    inLoopbackZone(PROGRAM, 3, async ({ founder, join }) => {
      const pids = [founder, ...(await join(2))].map(({ pid }) => pid);
      await delay(SETTLE_MS);
      const before = pids.map(sleepsOf);
      await delay(WINDOW_SECONDS * 1_000);
      const rates = pids.map((pid, at) => (sleepsOf(pid) - before[at]!) / WINDOW_SECONDS);
      process.stdout.write(`      ${rates.map((rate) => rate.toFixed(1)).join(', ')} a second\n`);
      assert.ok(Math.max(...rates) <= WAKEUPS_LIMIT, rates.join(', '));
    }));

  it(`is at most ${PRIVATE_LIMIT_MB} MB of private memory after 2,500 creates and gets`, () =>
    inLoopbackZone(PROGRAM, 1, async ({ founder, kubeconfig }) => {
      const client = clientOf(readKubeconfig(kubeconfig).peers[0]!);
      await mapConcurrently(
        times(2_500, (index) => `map-${index}`),
        16,
        async (name) => {
          const body = { metadata: { name }, data: { text: 'x'.repeat(1_000) } };
          await client.json({ method: 'POST', path: CONFIG_MAPS, body });
          await client.json({ path: `${CONFIG_MAPS}/${name}` });
        },
      ).finally(client.close);
      const privateMb = fieldOf(`/proc/${founder.pid}/status`, 'RssAnon') / 1_024;
      process.stdout.write(`      ${privateMb.toFixed()} MB\n`);
      assert.ok(privateMb <= PRIVATE_LIMIT_MB, `${privateMb} MB`);
    }));
});
