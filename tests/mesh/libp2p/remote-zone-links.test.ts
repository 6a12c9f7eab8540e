// Peers of two zones over real sockets: who gets a link, and what goes over it.

import { deepEqual, equal, match } from 'node:assert/strict';
import { z } from 'zod';
import { respondToZone, requestFromZone, createFederationLinks } from '../../../mesh/index.ts';
import type { KnownZone, FederationLinks } from '../../../mesh/index.ts';
import { random, createTestAuthority, join, startPeer, clock, eventually } from './libp2p-peers.ts';
import type { TestAuthority, TestPeer } from './libp2p-peers.ts';

interface TestZone {
  readonly name: string;
  readonly authority: TestAuthority;
  readonly peers: readonly TestPeer[];
  readonly level?: () => number;
}

const knownZone = ({ name, authority, peers }: TestZone): KnownZone => ({
  name,
  cluster: authority.cluster,
  membershipKeys: [authority.keys.membershipKey],
  addresses: peers.flatMap(({ transport }) => transport.addresses()),
});

describe('zones over real sockets', () => {
  const running: { stop: () => Promise<void> | void }[] = [];

  const raise = async (name: string, size = 1): Promise<TestZone> => {
    const authority = createTestAuthority(`cluster of ${name}`);
    const first = await startPeer(authority);
    const peers = [first];
    while (peers.length < size) {
      const joined = await join(authority, first);
      if (!joined.ok) throw joined.error;
      peers.push(joined.value);
    }
    running.push(...peers);
    return { name, authority, peers };
  };

  const tie = (zone: TestZone, peer: TestPeer, others: readonly KnownZone[]): FederationLinks => {
    const ties = createFederationLinks({
      guests: peer.transport.guests,
      mesh: peer.mesh,
      others: () => others,
      onOthers: () => () => undefined,
      oldestLevel: 5,
      own: () => ({
        zone: zone.name,
        charter: 1,
        level: zone.level?.() ?? 5,
        hasQuorum: true,
        voters: [zone.peers[0]!.identity.peer],
      }),
      clock,
      random,
      log: peer.log,
    });
    running.unshift(ties);
    return ties;
  };

  afterEach(async () => {
    for (const one of running.splice(0)) await one.stop();
  });

  it('exchange only heartbeats while one is below the oldest level, and work once it has finished', async () => {
    let level = 4;
    const [office, paris] = [
      await raise('office', 2),
      { ...(await raise('paris')), level: () => level },
    ];
    const atParis = tie(paris, paris.peers[0]!, [knownZone(office)]);
    const atOffice = office.peers.map((peer) => tie(office, peer, [knownZone(paris)]));
    const all = [atParis, ...atOffice];
    for (const ties of all)
      ties.handle('offer', (from, _ask, stream) => respondToZone(stream, from));
    const answers = async (): Promise<boolean[]> => {
      const asked = all.map((ties) => {
        const zone = ties === atParis ? 'office' : 'paris';
        return requestFromZone(ties, clock, {
          zone,
          service: 'offer',
          ask: 0,
          answer: z.string(),
          withinMs: 60_000,
        });
      });
      return (await Promise.all(asked)).map((answer) => answer.ok);
    };
    const seen = () => atOffice.map((ties) => ties.zones()[0]);
    await eventually(() => seen().every((zone) => zone?.isTooOld), 'both peers know its level');
    await eventually(() => atParis.zones()[0]?.isReachable === true, 'paris has a link');
    deepEqual(
      seen().map((zone) => zone?.isReachable),
      [false, false],
    );
    deepEqual(await answers(), [false, false, false]);
    level = 5;
    await eventually(() => seen().every((zone) => zone?.isReachable), 'paris is accepted');
    deepEqual(await answers(), [true, true, true]);
  });

  it('are linked when one dials and the other cannot be dialled', async () => {
    const [office, paris] = [await raise('office', 2), await raise('paris')];
    const hidden = { ...knownZone(office), addresses: [] };
    const atParis = tie(paris, paris.peers[0]!, [hidden]);
    const atOffice = office.peers.map((peer) => tie(office, peer, [knownZone(paris)]));
    const all = [atParis, ...atOffice];
    const isTied = (): boolean => all.every((ties) => ties.zones()[0]?.isReachable === true);
    await eventually(isTied, 'all hear the other zone');

    const answer = z.object({ from: z.string(), asked: z.number() });
    const ask = async (ties: FederationLinks, zone: string, asked: number) =>
      requestFromZone(ties, clock, {
        zone,
        service: 'offer',
        ask: asked,
        answer,
        withinMs: 60_000,
      });
    for (const ties of all) {
      ties.handle('offer', (from, asked, stream) => respondToZone(stream, { from, asked }));
    }
    for (const ties of atOffice) {
      deepEqual(await ask(ties, 'paris', 3), { ok: true, value: { from: 'office', asked: 3 } });
    }
    deepEqual(await ask(atParis, 'office', 4), { ok: true, value: { from: 'paris', asked: 4 } });
  });

  it('that nobody can dial reach each other through a third one', async () => {
    const [home, office] = [await raise('home'), await raise('office')];
    const paris = await raise('paris');
    const hidden = [home, office].map((zone) => ({ ...knownZone(zone), addresses: [] }));
    const open = knownZone(paris);
    const atHome = tie(home, home.peers[0]!, [hidden[1]!, open]);
    const atOffice = tie(office, office.peers[0]!, [hidden[0]!, open]);
    tie(paris, paris.peers[0]!, hidden);
    atOffice.handle('offer', (from, _asked, stream) => respondToZone(stream, from));
    const question = { zone: 'office', service: 'offer', ask: {}, answer: z.string() } as const;
    let answer: unknown;
    const isAnswered = (): boolean => {
      void requestFromZone(atHome, clock, { ...question, withinMs: 60_000 }).then((said) => {
        if (said.ok) answer = said.value;
      });
      return answer === 'home';
    };
    await eventually(isAnswered, 'office answers home');
    const relayed = atHome.zones().find(({ name }) => name === 'office');
    equal(relayed?.isReachable, true);
  });

  it('let in nobody whom the charter does not name, nor a forged certificate', async () => {
    const [office, paris] = [await raise('office'), await raise('paris')];
    const know = ({ peers }: TestZone, others: readonly KnownZone[]) => {
      const { guests } = peers[0]!.transport;
      const nothing = (): void => undefined;
      guests.start({ zones: () => others, up: nothing, down: nothing, stream: nothing });
      return guests;
    };
    const dial = (others: readonly KnownZone[]) => {
      know(paris, others);
      const known = knownZone(paris);
      return know(office, [known]).dial('paris', known.addresses);
    };
    const stranger = await dial([]);
    match(stranger.ok ? '' : stranger.error.message, /not a zone of this federation/);
    const forged = { ...knownZone(office), membershipKeys: [paris.authority.keys.membershipKey] };
    const refused = await dial([forged]);
    match(refused.ok ? '' : refused.error.message, /signed by the authority of another cluster/);
  });

  it('keep members and peers of other zones apart', async () => {
    const [office, paris] = [await raise('office'), await raise('paris')];
    const atParis = tie(paris, paris.peers[0]!, [knownZone(office)]);
    const atOffice = tie(office, office.peers[0]!, [knownZone(paris)]);
    const isTied = (): boolean =>
      [atParis, atOffice].every((ties) => ties.zones()[0]?.isReachable === true);
    await eventually(isTied, 'both hear each other');
    const [{ mesh, transport }] = office.peers as readonly [TestPeer];
    equal(mesh.members().length, 1);
    const { node, gate } = transport.inside()!;
    equal(node.getConnections().some(gate.isAdmitted), false);
    const other = paris.peers[0]!.identity.peer;
    const opened = await mesh.openStream(other, 'tie', {});
    equal(!opened.ok && opened.error.code, 'unavailable');
  });
});
