// The libp2p node, with each setting that a cluster needs and the reason for it.

import { gossipsub, type GossipsubEvents } from '@chainsafe/libp2p-gossipsub';
import { noise } from '@chainsafe/libp2p-noise';
import { yamux, type YamuxMuxerComponents } from '@chainsafe/libp2p-yamux';
import { identify, type Identify } from '@libp2p/identify';
import type {
  ConnectionGater,
  Libp2p,
  PrivateKey,
  PubSub,
  StreamMuxerFactory,
} from '@libp2p/interface';
import { tcp } from '@libp2p/tcp';
import type { Multiaddr } from '@multiformats/multiaddr';
import { createLibp2p } from 'libp2p';
import { SkeinError, type Clock } from '../../runtime/index.ts';
import type { GatedRegistrar, Registrar } from './gated-registrar.ts';
import { noiseCrypto } from './noise-keys.ts';
import { withReceiveWindows } from './receive-window.ts';
import type { SharedPort } from './shared-port.ts';
import { createWire, type Wire } from './wire.ts';
import { withGuard } from './muxer-guard.ts';

export type MemberNode = Libp2p<{
  pubsub: PubSub<GossipsubEvents>;
  identify: Identify;
  wire: Wire;
}>;

/** The kernel closes a link after this long without data or keep-alive. */
const SOCKET_IDLE_MS = 60_000;

/** Longer than any connection may have to wait for admission. */
const UPGRADE_TIMEOUT_MS = 60_000;

/** The most streams of one connection; each proxied connection is one. */
export const STREAMS_LIMIT = 4_096;

/** The most bytes in one noise message; a larger piece would be encrypted and written as two. */
const NOISE_PLAIN_BYTES = 65_519;

/** The largest hint. */
const HINT_LIMIT_BYTES = 8 * 1024;

const tcpTransport = tcp({
  inboundSocketInactivityTimeout: SOCKET_IDLE_MS,
  outboundSocketInactivityTimeout: SOCKET_IDLE_MS,
  dialOpts: { noDelay: true },
  listenOpts: { noDelay: true },
});

const settings = (guard: (muxers: StreamMuxerFactory) => StreamMuxerFactory) => ({
  transports: [tcpTransport],
  connectionEncrypters: [noise({ crypto: noiseCrypto })],
  streamMuxers: [
    (components: YamuxMuxerComponents) =>
      guard(
        withReceiveWindows(
          yamux({
            maxInboundStreams: STREAMS_LIMIT,
            maxOutboundStreams: STREAMS_LIMIT,
            maxMessageSize: NOISE_PLAIN_BYTES,
          })(components),
        ),
      ),
  ],
  // libp2p's monitor pings on new streams with short timeouts and aborts healthy but busy connections. The mesh has
  // its own failure detector.
  connectionMonitor: { enabled: false },
});

export interface NodeOptions {
  readonly key: PrivateKey;
  readonly listen: readonly Multiaddr[];
  readonly gater: ConnectionGater;
  readonly registrar: GatedRegistrar;
  readonly topics: readonly string[];
  readonly clock: Clock;
  readonly port: SharedPort;
}

/** Creates a node that listens, without starting it. */
export async function createMemberNode(options: NodeOptions): Promise<MemberNode> {
  const { registrar, topics, clock } = options;
  return await createLibp2p({
    ...settings((muxers) => withGuard(muxers, clock)),
    transports: [options.port.share(tcpTransport)],
    start: false,
    privateKey: options.key,
    nodeInfo: { userAgent: 'skein' },
    addresses: { listen: options.listen.map(String) },
    connectionGater: options.gater,
    connectionManager: {
      // Above this libp2p closes links in use. Every peer of the largest zone may ask one peer for the same image.
      maxConnections: 8_000,
      // When a whole site behind one address restarts, all its peers dial at once.
      inboundConnectionThreshold: 100,
      // The connection gate limits pending connections. libp2p may count connections that the gate has closed for a
      // moment longer.
      maxIncomingPendingConnections: 1_024,
      maxParallelDials: 50,
      // The connection gate has its own timeout, which uses this peer's clock.
      inboundUpgradeTimeout: UPGRADE_TIMEOUT_MS,
      // The transport redials itself, because libp2p gives up after five tries.
      reconnectRetries: 0,
    },
    services: {
      wire: (components) => createWire(components),
      // Gossipsub does not start without the identify service. Skein does not use its results.
      identify: (components) =>
        identify({ runOnConnectionOpen: false })(withGate(components, registrar)),
      pubsub: (components) =>
        gossipsub({
          globalSignaturePolicy: 'StrictNoSign',
          emitSelf: false,
          doPX: false,
          floodPublish: false,
          allowPublishToZeroTopicPeers: true,
          ignoreDuplicatePublishError: true,
          maxOutboundBufferSize: 4 * 1024 * 1024,
          maxInboundDataLength: HINT_LIMIT_BYTES * 16,
          // It only maintains the overlay: hints are published and forwarded at once. Each one is a wake-up.
          heartbeatInterval: 3_000,
          seenTTL: 60_000,
          scoreParams: {
            // By default more than ten peers behind one address would score below zero and never mesh.
            IPColocationFactorWeight: 0,
            // The default rate of decay, with a fifth of the wake-ups.
            decayInterval: 5_000,
            behaviourPenaltyDecay: 0.2 ** 5,
          },
          // Topics are unlimited by default (CVE-2026-46679, not fixed in this release line).
          allowedTopics: new Set(topics),
          // gossipsub 14 applies only the first two (libp2p/js-libp2p#3520). `maxInboundDataLength` bounds the rest.
          decodeRpcLimits: {
            maxSubscriptions: 16,
            maxMessages: 256,
            maxIhaveMessageIDs: 1_024,
            maxIwantMessageIDs: 1_024,
            maxIdontwantMessageIDs: 512,
            maxControlMessages: 256,
            maxPeerInfos: 0,
          },
        })(withGate(components, registrar)),
    },
  });
}

/**
 * The node's components with the gated registrar. It is a proxy, because some components appear only after the
 * services are made.
 */
function withGate<C extends { readonly registrar: Registrar }>(
  components: C,
  gate: GatedRegistrar,
): C {
  const registrar = gate.wrap(components.registrar);
  return new Proxy(components, {
    get: (target, name) =>
      name === 'registrar' ? registrar : (Reflect.get(target, name) as unknown),
  });
}

/** Creates and starts a node that only dials, for a joiner that is not a member yet. */
export async function createDialOnlyNode(key: PrivateKey): Promise<Libp2p> {
  return await createLibp2p({
    // Nobody dials this node, so it needs no limits.
    ...settings((muxers) => muxers),
    privateKey: key,
    nodeInfo: { userAgent: 'skein' },
    connectionGater: { denyDialMultiaddr: () => false },
  });
}

/** Starts listening. Rejects conflict when the port is taken, unavailable for any other reason. */
export async function startNode(node: MemberNode, listen: string): Promise<void> {
  try {
    await node.start();
  } catch (error) {
    await node.stop();
    const text = String(error);
    if (text.includes('EADDRINUSE')) {
      throw new SkeinError(
        'conflict',
        `the mesh cannot listen on ${listen}: another process uses that port; stop it, or choose another with --mesh-listen HOST:PORT`,
        { listen },
        error,
      );
    }
    if (text.includes('EADDRNOTAVAIL')) {
      throw new SkeinError(
        'invalid',
        `the mesh cannot listen on ${listen}: this machine has no such address; choose another with --mesh-listen HOST:PORT`,
        { listen },
        error,
      );
    }
    throw new SkeinError(
      'unavailable',
      `the mesh cannot listen on ${listen}: ${text.split('\n')[1]?.trim() ?? text}`,
      { listen },
      error,
    );
  }
}
