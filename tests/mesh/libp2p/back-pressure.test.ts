// A slow reader holds back the sender on every path that a byte stream can take, over real sockets.

import { equal } from 'node:assert/strict';
import type { Duplex } from 'node:stream';
import { text } from 'node:stream/consumers';
import { createFederationLinks, type FederationLinks } from '../../../mesh/index.ts';
import { unwrap } from '../../../runtime/index.ts';
import { createFlood, readSlowly } from '../slow-reader.ts';
import { clock, createTestAuthority, eventually, join, random } from './libp2p-peers.ts';
import { seesAll, startPeer, until, type TestPeer } from './libp2p-peers.ts';

const WINDOW_LIMIT_BYTES = 16 << 20;
/** What the Duplexes of one hop hold. */
const BUFFER_BYTES = 1 << 20;

interface Path {
  readonly open: (header: string) => Promise<Duplex>;
  readonly handle: (handler: (from: string, header: unknown, stream: Duplex) => void) => void;
  /** The number of streams that are joined to make the path. */
  readonly hops: number;
}

describe('a slow reader holds back the sender', () => {
  const running: { readonly stop: () => unknown }[] = [];
  afterEach(async () => {
    for (const one of running.splice(0).toReversed()) await one.stop();
  });

  /** The peers after the first cannot be dialled. */
  async function startZone(name: string, size: number) {
    const authority = createTestAuthority(name);
    const peers = [await startPeer(authority)];
    while (peers.length < size)
      peers.push(unwrap(await join(authority, peers[0]!, { announce: [] })));
    running.push(...peers);
    await until(peers, () => seesAll(peers), 'all see all');
    const membershipKeys = [authority.keys.membershipKey];
    const addresses = peers[0]!.transport.addresses();
    return { peers, known: { name, cluster: name, membershipKeys, addresses } };
  }

  const between = (from: TestPeer, to: TestPeer): Path => ({
    open: async (header) => unwrap(await from.mesh.openStream(to.mesh.self, 'test', header)),
    handle: (handler) => void to.mesh.handleStream('test', handler),
    hops: 1,
  });

  /** Only the first peer of a zone has a link to the other zone. */
  async function betweenZones(from: 0 | 1): Promise<Path> {
    const [home, paris] = [await startZone('home', from + 1), await startZone('paris', 1)];
    const link = (zone: typeof home, index: number, other: typeof home): FederationLinks => {
      const { transport, mesh, log } = zone.peers[index]!;
      const voters = [zone.peers[0]!.mesh.self];
      const links = createFederationLinks({
        guests: transport.guests,
        mesh,
        others: () => [index === 0 ? other.known : { ...other.known, addresses: [] }],
        onOthers: () => () => undefined,
        oldestLevel: 5,
        own: () => ({ zone: zone.known.name, charter: 1, level: 5, hasQuorum: true, voters }),
        clock,
        random,
        log,
      });
      running.push(links);
      return links;
    };
    const atParis = link(paris, 0, home);
    const atHome = home.peers.map((_peer, index) => link(home, index, paris))[from]!;
    await eventually(() => atHome.zones()[0]?.isReachable === true, 'paris is reachable');
    return {
      open: async (header) => unwrap(await atHome.open('paris', 'connect', header)),
      handle: (handler) => void atParis.handle('connect', handler),
      hops: from + 1,
    };
  }

  const paths: Readonly<Record<string, () => Promise<Path>>> = {
    'on a direct link': async () => {
      const { peers } = await startZone('home', 2);
      return between(peers[1]!, peers[0]!);
    },
    'through a relay': async () => {
      const [, from, to] = (await startZone('home', 3)).peers as [TestPeer, TestPeer, TestPeer];
      const link = () => from.transport.links().find(({ peer }) => peer === to.mesh.self);
      await eventually(() => link()?.path === 'relayed', 'a relayed link');
      return between(from, to);
    },
    'in another zone': () => betweenZones(0),
    'in another zone, through a second peer': () => betweenZones(1),
  };

  for (const [where, start] of Object.entries(paths)) {
    it(`${where}, and other streams go on`, async () => {
      const { open, handle, hops } = await start();
      const flood = createFlood();
      handle((_from, header, stream) => {
        if (header === 'flood') flood.stream().pipe(stream);
        else stream.resume().end('pong');
      });
      await readSlowly({
        flood,
        received: await open('flood'),
        pause: async () => equal(await text((await open('ping')).end()), 'pong'),
        readBytes: 12 << 20,
        limitBytes: hops * (WINDOW_LIMIT_BYTES + BUFFER_BYTES),
      });
    });
  }
});
