import { deepEqual, equal } from 'node:assert/strict';
import { respondToZone, requestFromZone } from '../../mesh/index.ts';
import { z } from 'zod';
import type { UpMember } from './cluster.ts';
import { raiseZones, type TiedZones } from './federated-zones.ts';
import { SPREADING_MS } from './scenario.ts';

/** Whether each peer of a zone can reach exactly these other zones. */
const hears = (zones: TiedZones, zone: string, others: readonly string[]): boolean =>
  zones
    .of(zone)
    .up()
    .every(({ life }) => {
      const received = life.peer.federation.zones().filter(({ isReachable }) => isReachable);
      return received.map(({ name }) => name).join() === others.join();
    });

describe('federated zones', () => {
  it('tell each other what there is, at every peer', async () => {
    const zones = await raiseZones(1, { aws: 1, office: 4, paris: 3 });
    await zones.until('all peers hear all', () => hears(zones, 'office', ['aws', 'paris']), 10_000);
    const knowsParis = ({ life }: UpMember): boolean => {
      const paris = life.peer.federation.zones().find(({ name }) => name === 'paris');
      return paris?.report?.peers === 3 && paris.report.hasQuorum;
    };
    // A zone may be reachable through a third zone before its first update arrives.
    await zones.until('all know paris', () => zones.of('office').up().every(knowsParis), 10_000);
  });

  it('answer questions that any peer asks', async () => {
    const zones = await raiseZones(2, { office: 4, paris: 1 });
    await zones.until('all peers hear paris', () => hears(zones, 'office', ['paris']), 10_000);
    const [paris] = zones.of('paris').up();
    paris!.life.peer.federation.handle('offer', (from, header, stream) =>
      respondToZone(stream, { from, header }),
    );
    const answers: unknown[] = [];
    for (const { life } of zones.of('office').up()) {
      const question = {
        zone: 'paris',
        service: 'offer',
        ask: { pods: 2 },
        answer: z.unknown(),
        withinMs: 5_000,
      } as const;
      void requestFromZone(life.peer.federation, life.host.clock, question).then((answer) =>
        answers.push(answer),
      );
    }
    await zones.until('four answers', () => answers.length === 4, 10_000);
    const value = { from: 'office', header: { pods: 2 } };
    for (const answer of answers) deepEqual(answer, { ok: true, value });
  });

  it('find out within seconds that a zone is gone, and that it is back', async () => {
    const zones = await raiseZones(3, { office: 2, paris: 3 });
    const office = zones.of('office');
    for (const member of office.members()) office.crash(member, 'power');
    await zones.until('paris hears nobody', () => hears(zones, 'paris', []), 5_000);
    for (const member of office.members()) office.start(member);
    await zones.until('office is back', () => hears(zones, 'paris', ['office']), 30_000);
  });

  it('reach each other through a third one while their own link is cut', async () => {
    const zones = await raiseZones(4, { aws: 1, office: 1, paris: 1 });
    zones.cut('office', 'paris');
    await zones.pass(30_000);
    equal(hears(zones, 'paris', ['aws', 'office']), true);
    equal(hears(zones, 'office', ['aws', 'paris']), true);
    zones
      .of('paris')
      .up()[0]!
      .life.peer.federation.handle('offer', (from, _asked, stream) => respondToZone(stream, from));
    const [{ life }] = zones.of('office').up() as [UpMember];
    const question = { zone: 'paris', service: 'offer', ask: {}, answer: z.string() } as const;
    let answer: unknown;
    void requestFromZone(life.peer.federation, life.host.clock, {
      ...question,
      withinMs: 5_000,
    }).then((said) => (answer = said));
    await zones.until('an answer from paris', () => answer !== undefined, 10_000);
    deepEqual(answer, { ok: true, value: 'office' });
    zones.cut('office', 'aws');
    await zones.until('office hears nobody', () => hears(zones, 'office', []), 25_000);
    await zones.until('so does paris', () => hears(zones, 'paris', ['aws']), 10_000);
    zones.heal();
    await zones.until('office is heard', () => hears(zones, 'paris', ['aws', 'office']), 30_000);
  });

  it('write nothing to their logs while nothing happens', async () => {
    const zones = await raiseZones(5, { office: 1, paris: 3 });
    await zones.pass(SPREADING_MS);
    const revisions = () =>
      [...zones.zones.values()].map((zone) => zone.up()[0]!.life.peer.store.view.revision());
    const before = revisions();
    await zones.pass(120_000);
    deepEqual(revisions(), before);
  });
});
