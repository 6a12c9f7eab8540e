// Both ends of each stream protocol honour back-pressure. libp2p/back-pressure.test.ts shows it for the paths between.

import { deepEqual, equal, ok as assertOk } from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { Duplex, duplexPair, PassThrough, Readable } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import { z } from 'zod';
import { serveCustomKinds } from '../../actors/api/federation/custom-server.ts';
import { zoneHttpAdapter } from '../../actors/api/http/zone-http-adapter.ts';
import { serveForwardedRequests } from '../../actors/light-peers/api-forwarding.ts';
import { forwardingLinks } from '../../actors/light-peers/zone-forwarding.ts';
import { createPodStreams } from '../../actors/node/containers/streams/mesh-pod-streams.ts';
import { BLOB_PROTOCOL, requestBlob, serveBlob } from '../../actors/node/images/blob-protocol.ts';
import { requestZoneBlob, serveZoneBlobs } from '../../actors/node/images/zone-blobs.ts';
import { createLogSearch } from '../../actors/node/logs/log-search.ts';
import { openFrameCarrier } from '../../actors/node/routing/pod-network/frame-carrier.ts';
import { receiveOffer, sendSnapshot } from '../../actors/node/storage/geo/snapshot-transfer.ts';
import { createDatagramStream } from '../../actors/objects/containers/datagram-stream.ts';
import type { ExecSession, PodStreams } from '../../actors/objects/containers/pod-streams.ts';
import {
  acceptCrossZoneConnections,
  connectToZone,
} from '../../actors/objects/federation/cross-zone-connection.ts';
import { withIdleTimeout } from '../../actors/resources/backup/idle-timeout-stream.ts';
import { withoutTrailer, withTrailer } from '../../actors/resources/backup/stream-trailer.ts';
import { FEDERATION_SERVICES, openMessageStream } from '../../mesh/index.ts';
import type { FederationLinks, FederationService, Mesh } from '../../mesh/index.ts';
import { createSystemClock, ok, unwrap } from '../../runtime/index.ts';
import { BLOCK, createFlood, readSlowly, type Flood } from './slow-reader.ts';
import { createRingLogger } from '../runtime/simulator/ring-logger.ts';

/** Timers never fire, so none outlives its test. */
const clock = { ...createSystemClock(), setTimer: () => ({ cancel: () => undefined }) };
const DIGEST = `sha256:${'0'.repeat(64)}`;
const TARGET = { node: 'there', uid: 'pod' };
const OFFER = { snapshot: 'r-000001-000000000000001', isDelta: false, isLeaseHeld: true };

/** Stands in for a dependency of which a protocol uses only these members. */
const partial = (members: object): never => members as never;

/** A mesh and federation links whose streams all lead back to their own handlers. */
function createLoopback(): { readonly mesh: Mesh; readonly links: FederationLinks } {
  type Handler = (from: string, header: unknown, stream: Duplex) => void;
  const handlers = new Map<string, Handler>();
  const handle = (protocol: string, handler: Handler) => {
    handlers.set(protocol, handler);
    return () => undefined;
  };
  const open = (to: string, protocol: string, header: unknown) => {
    const [near, far] = duplexPair();
    for (const end of [near, far]) end.on('error', () => undefined);
    handlers.get(protocol)!(to, header, far);
    return Promise.resolve(ok(near));
  };
  const memberNamed = () => ({ peer: 'there', status: 'alive', facts: { load: {} } });
  return {
    mesh: partial({ memberNamed, handleStream: handle, openStream: open }),
    links: partial({ handle, open }),
  };
}

/** Sends the flood through a protocol, and returns the bytes as their user gets them. */
type Transfer = (flood: Flood) => Promise<AsyncIterable<Uint8Array>>;

const socketOf = (readable: Readable, writable = new PassThrough()): Duplex =>
  Duplex.from(partial({ readable, writable })).on('error', () => undefined);

const remotePod = (local: Partial<PodStreams>): PodStreams =>
  createPodStreams({ node: 'here', local: partial(local), mesh: createLoopback().mesh });

/** The transfers of a command's two outputs and of its input. */
function sessionTransfers(start: 'exec' | 'attach'): Record<string, Transfer> {
  const connect = async (pipes: Partial<ExecSession>): Promise<ExecSession> => {
    const session: ExecSession = partial({
      stdin: new PassThrough(),
      stdout: new PassThrough(),
      stderr: new PassThrough(),
      exited: new Promise(() => undefined),
      kill: () => undefined,
      ...pipes,
    });
    const pod = remotePod({ [start]: () => Promise.resolve(ok(session)) });
    const options = { container: 'main', command: ['cat'], stdin: true, tty: false };
    return unwrap(await pod[start](TARGET, options));
  };
  return {
    stdout: async (flood) => (await connect({ stdout: flood.stream() })).stdout,
    stderr: async (flood) => (await connect({ stderr: flood.stream() })).stderr,
    stdin: async (flood) => {
      const stdin = new PassThrough();
      flood.stream().pipe((await connect({ stdin })).stdin);
      return stdin;
    },
  };
}

/** The transfers in both directions of a connection that `connect` makes to a socket. */
const connectionTransfers = (
  connect: (socket: Duplex) => Promise<Duplex>,
): Record<string, Transfer> => ({
  download: (flood) => connect(socketOf(flood.stream())),
  upload: async (flood) => {
    const received = new PassThrough();
    flood.stream().pipe(await connect(socketOf(new PassThrough(), received)));
    return received;
  },
});

const blobOf = (flood: Flood) => Promise.resolve(ok({ sizeBytes: 1e9, bytes: flood.stream() }));

const blob: Transfer = async (flood) => {
  const { mesh } = createLoopback();
  mesh.handleStream(BLOB_PROTOCOL, (_from, header, stream) => {
    void serveBlob(stream, header, () => blobOf(flood), clock);
  });
  return unwrap(await requestBlob(mesh, 'there', { digest: DIGEST, offset: 0 }, clock)).bytes;
};

const snapshot: Transfer = async (flood) => {
  const [near, far] = duplexPair();
  void sendSnapshot(far, ok({ offer: OFFER, bytes: flood.stream() }), clock);
  return (await receiveOffer(near, clock, () => undefined)).bytes;
};

const volumeBytes: Transfer = (flood) => {
  const [near, far] = duplexPair();
  Readable.from(withTrailer(withIdleTimeout(flood.stream(), clock, 1))).pipe(far);
  return Promise.resolve(withoutTrailer(near));
};

/** For the protocols whose sender awaits each message before it makes the next. */
const awaitedMessages: Transfer = (flood) => {
  const [near, far] = duplexPair();
  const sender = openMessageStream(far);
  void (async () => {
    for (const block of flood.blocks()) await sender.send(block);
  })();
  return Promise.resolve(openMessageStream(near).receive(z.custom<Uint8Array>()));
};

/** The transfers of a protocol, or the reason why it has none of unlimited length. */
type Coverage = Readonly<Record<string, Transfer>> | string;

const ONE_RESPONSE = 'one response, whose size the reader limits';

/** By the source file and the first argument of `handleStream`. */
const STREAM_PROTOCOLS: Readonly<Record<string, Coverage>> = {
  'api-forwarding API_PROTOCOL': {
    response: async (flood) => {
      const { mesh } = createLoopback();
      const response = { type: 'pieces', status: 200, headers: {}, chunks: flood.blocks() };
      const api = { handle: () => Promise.resolve(response) };
      const http = zoneHttpAdapter(createSystemClock(), createRingLogger(clock, 10))(partial(api));
      serveForwardedRequests(mesh, http);
      const stream = unwrap(await mesh.openStream('there', 'light-api', { headers: {} }));
      return (await http.send(stream, { target: '/api/v1/pods' })).body;
    },
  },
  'create-federation PASS_ON': 'a path, which libp2p/back-pressure.test.ts takes',
  'frame-carrier PROTOCOL': 'drops frames, as the last tests of this file show',
  'geo-replication PULL_PROTOCOL': { snapshot },
  'log-search SEARCH_PROTOCOL': {
    lines: async (flood) => {
      const { mesh } = createLoopback();
      async function* searchHere() {
        for (const block of flood.blocks()) yield { text: 'x'.repeat(block.length) };
      }
      createLogSearch({ node: 'there', mesh, clock, searchHere: partial(searchHere) });
      const filters = { selector: [], contains: [], not: [], regexp: [] };
      const query = { what: 'logs', scope: 'all', limit: 1_000, context: 0, ...filters };
      return unwrap(await mesh.openStream('there', '/skein/log-search/1', query));
    },
  },
  'mesh-kubelet-pages PROTOCOL': ONE_RESPONSE,
  'mesh-pod-streams connectProtocol(protocol)': connectionTransfers(async (socket) =>
    unwrap(await remotePod({ connect: () => Promise.resolve(ok(socket)) }).connect(TARGET, 80)),
  ),
  'mesh-pod-streams podProtocols.attach': sessionTransfers('attach'),
  'mesh-pod-streams podProtocols.exec': sessionTransfers('exec'),
  'mesh-pod-streams podProtocols.logs': {
    log: async (flood) => {
      const pod = remotePod({ logs: () => Promise.resolve(ok(flood.stream())) });
      return unwrap(await pod.logs(TARGET, partial({ container: 'main' })));
    },
  },
  'move-source MOVE_PROTOCOL': 'pipes of rsync, which rsync-copier.test.ts reads slowly',
  'node-probe PROBE_PROTOCOL': ONE_RESPONSE,
  'open-images LIST_PROTOCOL': ONE_RESPONSE,
  'own-upgrade RELEASE_PROTOCOL': { blob },
  'partial-replica-server PARTIAL_REPLICA_PROTOCOL': { awaitedMessages },
  'pull-server BLOB_PROTOCOL': { blob },
  'request-holds HOLD_PROTOCOL': ONE_RESPONSE,
  'series-source PROTOCOL': { awaitedMessages },
  'trash-protocol TRASH_PROTOCOL': ONE_RESPONSE,
  'volume-reading VOLUME_PROTOCOL': { volumeBytes },
  'volume-snapshots SNAPSHOT_PROTOCOL': { volumeBytes },
  'zone-forwarding PROTOCOL': connectionTransfers(async (socket) => {
    const { mesh, links: atLightPeer } = createLoopback();
    forwardingLinks(atLightPeer, mesh, partial({ peer: () => 'there' }));
    const atFullPeer = forwardingLinks(createLoopback().links, mesh, undefined);
    atFullPeer.handle('connect', (_zone, _header, stream) => stream.pipe(socket).pipe(stream));
    return unwrap(await atLightPeer.open('paris', 'connect', {}));
  }),
};

const ZONE_SERVICES: Readonly<Record<FederationService, Coverage>> = {
  news: 'a heartbeat is left out while the one before is being sent',
  vote: ONE_RESPONSE,
  follow: { awaitedMessages },
  offer: ONE_RESPONSE,
  connect: connectionTransfers(async (socket) => {
    const { links } = createLoopback();
    acceptCrossZoneConnections(links, partial({ api: () => Promise.resolve(socket) }));
    const request = { zone: 'paris', passage: { to: 'api' }, withinMs: 1 } as const;
    return unwrap(await connectToZone(links, clock, request));
  }),
  write: ONE_RESPONSE,
  custom: {
    list: async (flood) => {
      const { links } = createLoopback();
      const texts = flood.blocks().map((block) => `"${'x'.repeat(block.length)}"`);
      const list = { type: 'list', status: 200, headers: {}, head: {}, field: 'items', texts };
      serveCustomKinds(links, partial({ handle: () => Promise.resolve(list) }), () => partial({}));
      const stream = unwrap(await links.open('paris', 'custom', { type: 'request' }));
      const user = { name: 'ada', groups: [] };
      const request = { method: 'GET', path: '/apis/a/v1/b', query: '', headers: {}, user };
      await openMessageStream(stream).send({ ...request, body: new Uint8Array() });
      return stream;
    },
  },
  image: {
    blob: async (flood) => {
      const { links } = createLoopback();
      serveZoneBlobs(links, () => blobOf(flood));
      const request = { digest: DIGEST, offset: 0 };
      return unwrap(await requestZoneBlob(links, clock, 'paris', request)).bytes;
    },
  },
  data: { snapshot },
  users: ONE_RESPONSE,
};

function handlersInSource(): readonly string[] {
  const files = ['actors', 'cli', 'consensus', 'mesh'].flatMap((folder) =>
    readdirSync(folder, { recursive: true, encoding: 'utf8' })
      .filter((file) => file.endsWith('.ts'))
      .map((file) => `${folder}/${file}`),
  );
  return files.flatMap((file) => {
    const name = /([^/]+)\.ts$/.exec(file)![1];
    const calls = readFileSync(file, 'utf8').matchAll(/\bhandleStream\(\s*([^,]+),/g);
    return [...calls].map(([, protocol]) => `${name} ${protocol}`);
  });
}

/** Streams in this process move their bytes within a few turns of the event loop. */
async function pause(): Promise<void> {
  for (let turn = 0; turn < 8; turn++) await setImmediate();
}

describe('stream protocols with a slow reader', () => {
  it('are all listed here', () => {
    deepEqual(Object.keys(STREAM_PROTOCOLS).sort(), handlersInSource().toSorted());
    deepEqual(Object.keys(ZONE_SERVICES), [...FEDERATION_SERVICES]);
  });

  for (const [protocol, coverage] of Object.entries({ ...STREAM_PROTOCOLS, ...ZONE_SERVICES })) {
    if (typeof coverage === 'string') continue;
    for (const [what, transfer] of Object.entries(coverage)) {
      it(`hold back the sender: ${protocol}, ${what}`, async () => {
        const flood = createFlood();
        const received = await transfer(flood);
        await readSlowly({ flood, received, pause, readBytes: 8 << 20, limitBytes: 6 << 20 });
      });
    }
  }

  it('take no datagrams from a stream while the socket has not sent the earlier ones', async () => {
    const unsent: (() => void)[] = [];
    const { stream } = createDatagramStream(
      (_datagram, sent) => unsent.push(sent),
      () => undefined,
    );
    const twoDatagrams = Buffer.from([0, 1, 7, 0, 1, 8]);
    for (let count = 0; count < 10; count++) stream.write(twoDatagrams);
    await pause();
    equal(unsent.length, 2);
    for (const sent of unsent.splice(0)) sent();
    await pause();
    equal(unsent.length, 2);
  });

  it('drop the datagrams that nobody reads', () => {
    const { stream, take } = createDatagramStream(partial({}), () => undefined);
    for (let count = 0; count < 100; count++) take(BLOCK.subarray(1));
    assertOk(stream.readableLength < 1 << 20, `${stream.readableLength} bytes wait`);
  });

  it('drop the frames of the pod network that nobody reads', async () => {
    const [stream] = duplexPair();
    let take: (frame: Buffer) => void = () => undefined;
    const carrier = unwrap(
      await openFrameCarrier({
        mesh: { ...createLoopback().mesh, openStream: () => Promise.resolve(ok(stream)) },
        open: (taken) => {
          take = taken;
          return Promise.resolve(ok(partial({})));
        },
        clock,
      }),
    );
    carrier.add({ peer: 'there', linkAddress: '00:00:00:00:00:00', ranges: [] });
    const frame = BLOCK.subarray(0, 1_500);
    take(frame);
    await pause();
    for (let count = 0; count < 5_000; count++) take(frame);
    assertOk(carrier.counters.carried > 0);
    assertOk(stream.writableLength < 1 << 20, `${stream.writableLength} bytes wait`);
  });
});
