// One peer's links to other zones in a simulation: a network of its own, with the same faults.
//
//   link        peer <-> peer of another zone
//   relayed     peer <-> peer of a third zone <-> peer of another zone     streams are joined in the middle

import type { Duplex } from 'node:stream';
import { joinStreams } from '../../mesh/index.ts';
import type { RemoteHandlers, RemoteLink, RemoteTransport, Transport } from '../../mesh/index.ts';
import { failed, ok, SkeinError, wait, type Clock } from '../../runtime/index.ts';

/** Peers are named ZONE-pNN, and found at PEER.test:7460. */
const zoneOfPeer = (peer: string): string => peer.slice(0, peer.lastIndexOf('-'));
const peerAt = (address: string): string => address.slice(0, address.indexOf('.'));

const DIAL_MS = 1_000;

/** What a stream of this network is for; a relayed one begins at `from`, goes `to` a zone, and may begin a link. */
type Asked =
  | { readonly type: 'direct'; readonly service: string; readonly header: unknown }
  | {
      readonly type: 'relay' | 'relayed';
      readonly from: string;
      readonly to: string;
      readonly service: string;
      readonly header: unknown;
    };

export function createSimulatedGuests(transport: Transport, clock: Clock): RemoteTransport {
  const links = new Map<string, RemoteLink>();
  const relayed = new Map<string, { readonly link: RemoteLink; readonly relay: string }>();
  let handlers: RemoteHandlers | undefined;

  const linkTo = (peer: string): RemoteLink => ({
    peer,
    zone: zoneOfPeer(peer),
    isRelayed: false,
    open: (service, header) => transport.open(peer, 'guest', { type: 'direct', service, header }),
    close: () => transport.disconnect(peer),
  });

  const relayedLink = (relay: string, peer: string): RemoteLink => ({
    peer,
    zone: zoneOfPeer(peer),
    isRelayed: true,
    open: (service, header) => {
      const way = { from: transport.self, to: zoneOfPeer(peer) };
      return transport.open(relay, 'guest', { type: 'relay', ...way, service, header });
    },
    close: () => endRelayed(peer),
  });

  const endRelayed = (peer: string): void => {
    const known = relayed.get(peer);
    relayed.delete(peer);
    if (known !== undefined) handlers?.down(known.link);
  };

  const beginRelayed = (relay: string, peer: string): RemoteLink => {
    const known = relayed.get(peer)?.link;
    if (known !== undefined) return known;
    const link = relayedLink(relay, peer);
    relayed.set(peer, { link, relay });
    handlers?.up(link);
    return link;
  };

  const isKnown = (peer: string): boolean =>
    handlers?.zones().some(({ name }) => name === zoneOfPeer(peer)) === true;

  const dialOne = async (peer: string): Promise<RemoteLink | undefined> => {
    transport.connect(peer, [`${peer}.test:7460`]);
    const untilMs = clock.monotonicMs() + DIAL_MS;
    while (links.get(peer) === undefined && clock.monotonicMs() < untilMs) await wait(clock, 20);
    const link = links.get(peer);
    if (link === undefined) transport.disconnect(peer);
    return link;
  };

  const take = (peer: string, asked: Asked, stream: Duplex): void => {
    if (asked.type === 'direct') {
      const link = links.get(peer);
      if (link === undefined) stream.destroy();
      else handlers?.stream(link, asked.service, asked.header, stream);
      return;
    }
    if (asked.type === 'relayed') {
      const link = beginRelayed(peer, asked.from);
      if (asked.service === 'hello') stream.end(transport.self);
      else handlers?.stream(link, asked.service, asked.header, stream);
      return;
    }
    const onward = [...links.values()].find(({ zone }) => zone === asked.to);
    if (onward === undefined) return void stream.destroy(new Error('no direct link to it'));
    void transport.open(onward.peer, 'guest', { ...asked, type: 'relayed' }).then((opened) => {
      if (opened.ok) joinStreams(stream, opened.value);
      else stream.destroy(opened.error);
    });
  };

  return {
    start: (given) => {
      handlers = given;
      void transport.start({
        frame: () => undefined,
        datagram: () => undefined,
        published: () => 'drop',
        link: (peer, change) => {
          const known = links.get(peer);
          if (change !== 'up') {
            links.delete(peer);
            // Only the side that wants the federation link redials.
            transport.disconnect(peer);
            if (known !== undefined) given.down(known);
            for (const [other, { relay }] of relayed) if (relay === peer) endRelayed(other);
          } else if (!isKnown(peer)) {
            transport.disconnect(peer);
          } else if (known === undefined) {
            const link = linkTo(peer);
            links.set(peer, link);
            given.up(link);
          }
        },
        stream: (peer, _protocol, asked, stream) => take(peer, asked as Asked, stream),
      });
    },
    dial: async (zone, addresses) => {
      for (const peer of addresses.map(peerAt).filter((one) => zoneOfPeer(one) === zone)) {
        const link = await dialOne(peer);
        if (link !== undefined) return ok(link);
      }
      return failed(new SkeinError('unavailable', `nobody of ${zone} answers`));
    },
    dialThrough: async ({ peer: relay }, zone) => {
      const way = { from: transport.self, to: zone, service: 'hello', header: {} };
      const opened = await transport.open(relay, 'guest', { type: 'relay', ...way });
      if (!opened.ok) return opened;
      const said: Buffer[] = [];
      try {
        for await (const chunk of opened.value) said.push(chunk as Buffer);
      } catch {
        return failed(new SkeinError('unavailable', `${relay} has no link to ${zone}`));
      }
      const peer = Buffer.concat(said).toString();
      return peer === ''
        ? failed(new SkeinError('unavailable', `${relay} lost its link to ${zone}`))
        : ok(beginRelayed(relay, peer));
    },
    stop: () => void transport.stop(),
  };
}
