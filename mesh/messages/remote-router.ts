// Routes actor messages between peers: turns refs into addresses and back, and picks each path's lane.

import {
  type ActorSystem,
  type Address,
  type Carried,
  type Logger,
  type RemoteResolver,
  type SkeinError,
} from '../../runtime/index.ts';
import { decodeEnvelope, encodeEnvelope } from './envelope.ts';
import type { MeshView } from '../mesh-view.ts';
import type { MemberStatus } from '../mesh.ts';
import type { Lane, PeerId, Transport } from '../transport.ts';

/** The start of every address. */
const SCHEME = 'skein://';

/** Counters, which only ever grow. */
export interface RouterCounters {
  sent: number;
  /** Messages without a link to send them on, or with a full lane. */
  undeliverable: number;
  /** Messages that were too large or could not be encoded. */
  unsendable: number;
  received: number;
  /** Messages that the actor system refused: no such actor, no schema, a mismatch, or a false sender. */
  refused: number;
}

export interface RemoteRouter {
  readonly resolver: RemoteResolver;
  /** Handles a frame that starts with ENVELOPE_V2. Returns an error for a malformed frame. */
  readonly incoming: (from: PeerId, frame: Uint8Array) => SkeinError | undefined;
  /** Call this when a link is lost, so that requests to that peer fail at once. */
  readonly linkLost: (peer: PeerId) => void;
  readonly counters: RouterCounters;
}

export function createRemoteRouter(
  transport: Transport,
  system: ActorSystem,
  view: MeshView,
  log: Logger,
  protocols: readonly Carried[],
): RemoteRouter {
  // Most protocols use the control lane, so only the exceptions have to be looked up.
  const special = protocols.filter(({ lane }) => lane !== 'control');
  const counters: RouterCounters = {
    sent: 0,
    undeliverable: 0,
    unsendable: 0,
    received: 0,
    refused: 0,
  };

  const send = (to: Address, message: unknown): boolean => {
    const route = routeOf(to, special);
    if (route === undefined) return false;
    const frame = encodeEnvelope(transport.self, to, message);
    if (!frame.ok) {
      counters.unsendable += 1;
      log.error('message not sent', { to, why: frame.error.message });
      return false;
    }
    const isSent = transport.send(route.peer, route.lane, frame.value);
    if (isSent) counters.sent += 1;
    else counters.undeliverable += 1;
    return isSent;
  };

  const incoming = (from: PeerId, frame: Uint8Array): SkeinError | undefined => {
    counters.received += 1;
    const envelope = decodeEnvelope({ from, to: transport.self }, frame, (address) =>
      system.refFrom<never>(from, address),
    );
    if (!envelope.ok) return envelope.error;
    const refusal = system.deliver(from, envelope.value.to, envelope.value.message);
    if (refusal === undefined) return undefined;
    counters.refused += 1;
    log.debug('message refused', { from, to: envelope.value.to, why: refusal });
    return undefined;
  };

  const linkLost = (peer: PeerId): void => system.linkLost(peer);
  // A frozen peer may keep its link for a long time. Once the peer is declared dead, requests to it fail.
  view.onMember(({ type, member }) => {
    if (type === 'status' && isGone(member.status)) linkLost(member.peer);
  });

  return { resolver: { send }, incoming, linkLost, counters };
}

const isGone = (status: MemberStatus): boolean => status === 'dead' || status === 'left';

/** Finds peer and lane of an address without parsing all of it, since this runs for each message. */
function routeOf(
  to: Address,
  protocols: readonly Carried[],
): { readonly peer: PeerId; readonly lane: Lane } | undefined {
  const end = to.indexOf('/', SCHEME.length);
  if (end < 0) return undefined;
  const isFor = ({ path }: Carried): boolean =>
    to.startsWith(path, end + 1) && endsPath(to[end + 1 + path.length]);
  return { peer: to.slice(SCHEME.length, end), lane: protocols.find(isFor)?.lane ?? 'control' };
}

/** Whether the actor's name ends here: at the end, before a child's name, or before a request's id. */
const endsPath = (after: string | undefined): boolean =>
  after === undefined || after === '/' || after === '#';
