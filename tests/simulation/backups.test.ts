// Scheduled backups in a simulated cluster, where the peer that takes them dies at the worst moments.

import assert from 'node:assert/strict';
import { inNameOf } from '../../actors/objects/store/object-store.ts';
import type { BackupDestination } from '../../actors/zone/backup/backup-destination.ts';
import {
  scheduleKey,
  scheduleRecord,
  SCHEDULES,
} from '../../actors/zone/backup/backup-schedule.ts';
import { ok, wait } from '../../runtime/index.ts';
import { createCluster, type Member } from './cluster.ts';
import { lowerLevel, peersOf } from './owner/operations/lower-level.ts';
import { runOnSite } from './owner/operations/site.ts';

const PEERS = 3;
const EVERY_SECONDS = 40;
const PERIODS = 6;
/** How long a backup's upload takes, and how long the peer then waits for the response. */
const SENDING_MS = 2_000;
const ANSWER_MS = 100;
const AWAY_MS = 10_000;

const administrator = inNameOf({
  type: 'user',
  user: { name: 'admin', groups: ['system:masters'] },
  action: {
    verb: 'create',
    group: 'skein.dev',
    resource: SCHEDULES,
    subresource: '',
    namespace: '',
    name: '',
  },
});

/** The period of a backup, from its name, which ends like `-20261220T031500Z.backup`. */
function periodOf(name: string): number {
  const [, day = '', time = ''] = /-(\d{8})T(\d{6})Z\.backup$/.exec(name) ?? [];
  const at = `${day.replace(/(....)(..)/, '$1-$2-')}T${time.replace(/(..)(..)/, '$1:$2:')}Z`;
  return Math.floor(Date.parse(at) / 1_000 / EVERY_SECONDS);
}

describe('the schedule of backups in a simulated zone', () => {
  it('gets its limit on the pause at the end of an upgrade, if an early release has set it', () =>
    runOnSite({ aws: 1 }, async (site) => {
      await lowerLevel(site, 5);
      const { store } = peersOf(site)[0]!;
      const lock = { publicKey: '', salt: '' };
      const schedule = {
        to: site.home,
        everySeconds: 86_400,
        atSeconds: 0,
        keep: 1,
        volumes: true,
      };
      const set = scheduleRecord.put({ ...schedule, lock, setAtMs: 0 });
      await store.transact({ compare: [], success: [set] }, administrator);
      const pause = (): number | undefined => scheduleRecord.read(store.view)!.maxPauseSeconds;
      await site.world.sleep(5);
      assert.equal(pause(), undefined);
      await site.skein('upgrade finish');
      assert.equal(pause(), 5);
    }));

  it('gives each period one backup, whoever dies while making it', async () => {
    const bucket = new Set<string>();
    const makers = new Set<string>();
    let begun = 0;
    const dies = (member: Member): void => {
      cluster.crash(member);
      cluster.simulation.schedule(AWAY_MS, () => cluster.start(member));
    };
    const cluster = createCluster({
      seed: 21,
      size: PEERS,
      backups: (member, { host: { clock } }) => {
        const place: BackupDestination = {
          write: async (name) => {
            makers.add(member.name);
            const turn = begun++ % 3;
            await wait(clock, SENDING_MS);
            if (turn === 1) return dies(member);
            bucket.add(name);
            if (turn === 2) return dies(member);
            await wait(clock, ANSWER_MS);
          },
          list: () => Promise.resolve([...bucket]),
          remove: (name) => Promise.resolve(void bucket.delete(name)),
          clear: () => Promise.resolve(),
        };
        return ({ store }) => ({
          name: member.name,
          isFit: () => store.status().voters.includes(member.name),
          open: () => place,
          readClaim: async function* () {},
          readBlob: async function* () {},
          newStreamId: () => '',
          snapshotsOf: () => undefined,
          take: () => {
            const createdAt = new Date(clock.wallMs()).toISOString();
            const label = { cluster: 'sim', zone: 'sim', createdAt, revision: 1 };
            return Promise.resolve(ok({ label, bytes: (async function* () {})() }));
          },
        });
      },
    });
    const { simulation } = cluster;
    const until = async (holds: () => boolean): Promise<void> => {
      const limitMs = 2 * PERIODS * EVERY_SECONDS * 1_000;
      assert.ok(await simulation.run({ until: holds, limitMs }), holds.toString());
    };
    for (const member of cluster.members()) cluster.start(member);
    await until(
      () =>
        cluster.up().length === PEERS &&
        cluster.up().every(({ life }) => life.peer.store.status().voters.length === PEERS),
    );
    const lock = { publicKey: '', salt: '' };
    const schedule = { to: 's3://bucket', everySeconds: EVERY_SECONDS, atSeconds: 0, keep: 100 };
    const value = JSON.stringify({ ...schedule, lock, setAtMs: 0 });
    const set = { type: 'put', key: scheduleKey, value } as const;
    const [{ life }] = cluster.up() as [ReturnType<typeof cluster.up>[number]];
    void life.peer.store.transact({ compare: [], success: [set] }, administrator);

    await until(() => bucket.size >= PERIODS);
    const periods = [...bucket].map(periodOf);
    const expected = periods.map((_, at) => periods[0]! + at);
    assert.deepEqual(periods, expected, 'none is doubled, and none is forgotten');
    assert.ok(makers.size > 1, 'others went on');
    assert.ok(begun > PERIODS, 'some died before it was whole');
  });
});
