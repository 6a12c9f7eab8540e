// The users of mesh streams, over a real link that is cut in the middle: none hangs, and none takes a part for the whole.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { duplexPair, PassThrough, Writable } from 'node:stream';
import { text } from 'node:stream/consumers';
import {
  createPodStreams,
  podProtocols,
} from '../../actors/node/containers/streams/mesh-pod-streams.ts';
import { encodeFrame, frameTypes } from '../../actors/node/containers/streams/stream-frames.ts';
import { BLOB_PROTOCOL, requestBlob, serveBlob } from '../../actors/node/images/blob-protocol.ts';
import { requestZoneBlob, serveZoneBlobs } from '../../actors/node/images/zone-blobs.ts';
import { receiveOffer, sendSnapshot } from '../../actors/node/storage/geo/snapshot-transfer.ts';
import { rsyncCopier } from '../../actors/node/storage/moves/rsync-copier.ts';
import type { PodStreams } from '../../actors/objects/containers/pod-streams.ts';
import { snapshotName } from '../../actors/objects/storage/geo-protocol.ts';
import { withoutTrailer, withTrailer } from '../../actors/resources/backup/stream-trailer.ts';
import type { FederationLinks, Member } from '../../mesh/index.ts';
import { ok, unwrap, type Result } from '../../runtime/index.ts';
import { clock } from '../mesh/libp2p/libp2p-peers.ts';
import { startLinkedPair, type LinkedPair } from '../mesh/libp2p/linked-pair.ts';
import { skipBecause } from '../skip-because.ts';
import { createFakeStreams, type FakeStreams } from './api/fake-streams.ts';

const blobRequest = { digest: `sha256:${'c'.repeat(64)}`, offset: 0 };
const target = { node: 'there', uid: 'pod' };
const command = { container: '', command: ['dump'], stdin: false, tty: false };

/** The first half of 200 bytes. The second never comes. */
async function* firstHalf(): AsyncGenerator<Uint8Array> {
  yield Buffer.alloc(100);
  await new Promise(() => undefined);
}

describe('a link that is cut in the middle', () => {
  let pair: LinkedPair;
  beforeEach(async () => {
    pair = await startLinkedPair();
  });
  afterEach(() => pair.stop());

  /** Cuts the link when the first bytes have arrived. */
  const assertFails = (bytes: AsyncIterable<unknown>): Promise<void> =>
    assert.rejects(
      async () => {
        for await (const _ of bytes) pair.cut();
      },
      { code: 'unavailable' },
    );

  it('fails the blob of an image or a release', async () => {
    const blob = ok({ sizeBytes: 200, bytes: firstHalf() });
    pair.there.mesh.handleStream(BLOB_PROTOCOL, (_from, header, stream) => {
      void serveBlob(stream, header, async () => blob, clock);
    });
    const opened = await requestBlob(pair.here.mesh, pair.there.mesh.self, blobRequest, clock);
    await assertFails(unwrap(opened).bytes);
  });

  it('fails a blob from another zone', async () => {
    const links: Pick<FederationLinks, 'open' | 'handle'> = {
      open: pair.here.mesh.openStream,
      handle: pair.there.mesh.handleStream,
    };
    serveZoneBlobs(links, async () => ok({ sizeBytes: 200, bytes: firstHalf() }));
    const opened = await requestZoneBlob(links, clock, pair.there.mesh.self, blobRequest);
    await assertFails(unwrap(opened).bytes);
  });

  it('fails the snapshot for a standby', async () => {
    const [near, far] = await pair.open();
    const offer = { snapshot: snapshotName(0, 1), isDelta: false, isLeaseHeld: false };
    void sendSnapshot(far, ok({ offer, bytes: firstHalf() }), clock);
    await assertFails((await receiveOffer(near, clock, () => undefined)).bytes);
  });

  it('fails the files or the snapshot for a backup', async () => {
    const [near, far] = await pair.open();
    far.write((await withTrailer(firstHalf()).next()).value);
    await assertFails(withoutTrailer(near.end()));
  });

  it('fails both sides of the move of a volume', async function () {
    skipBecause(this, 'rsync', await rsyncCopier.whyUnsupported());
    const root = mkdtempSync(join(tmpdir(), 'skein-cut-'));
    try {
      for (const name of ['old', 'new']) mkdirSync(join(root, name));
      writeFileSync(join(root, 'old', 'large'), randomBytes(8 << 20));
      const [near, far] = await pair.open();
      let receivedBytes = 0;
      const counter = new Writable({
        write: (chunk: Buffer, _encoding, done) => {
          receivedBytes += chunk.length;
          if (receivedBytes > 100_000) pair.cut();
          done();
        },
      });
      const outcomes = await Promise.all([
        rsyncCopier.pull(join(root, 'new'), {
          type: 'copy',
          connect: async () => near.once('data', () => near.pipe(counter)),
          onProgress: () => undefined,
          signal: new AbortController().signal,
        }),
        rsyncCopier.serve(join(root, 'old'), {}, far),
      ]);
      assert.ok(receivedBytes > 100_000, `${receivedBytes} bytes`);
      assert.deepEqual(outcomes.map(codeOf), ['unavailable', 'unavailable']);
    } finally {
      rmSync(root, { recursive: true, force: true });
    }
  });

  describe('of the stream of a pod', () => {
    let pod: FakeStreams;
    let streams: PodStreams;
    let stopServing: () => void;
    beforeEach(() => {
      pod = createFakeStreams();
      stopServing = createPodStreams({ node: 'there', local: pod, mesh: pair.there.mesh }).close;
      const member: Member = {
        ...pair.here.mesh.member(pair.there.mesh.self)!,
        facts: { load: { cpu: 0, memory: 0 } },
      };
      const mesh = { ...pair.here.mesh, memberNamed: () => member };
      streams = createPodStreams({ node: 'here', local: createFakeStreams(), mesh });
    });

    const followLog = async (log: PassThrough): Promise<AsyncIterable<unknown>> => {
      pod.log = log;
      log.write('line\n');
      const options = { container: '', follow: true, previous: false, timestamps: false };
      return unwrap(await streams.logs(target, options));
    };

    it('fails a log, and closes its source', async () => {
      const log = new PassThrough();
      const closed = once(log, 'close');
      await assertFails(await followLog(log));
      await closed;
    });

    it('fails a log whose source closes without an end', async () => {
      const log = new PassThrough();
      const lines = await followLog(log);
      log.destroy();
      await assert.rejects(text(lines));
    });

    it('fails a connection, and closes it at the pod', async () => {
      const [connection, server] = duplexPair();
      pod.dial = () => ok(connection);
      server.write('half');
      const connected = unwrap(await streams.connect(target, 80));
      await Promise.all([once(connection, 'close'), assertFails(connected)]);
    });

    it('fails a command, and kills it', async () => {
      const started = pod.nextCommand();
      const session = unwrap(await streams.exec(target, command));
      const { stdout, killed } = await started;
      stdout.write('row\n');
      await once(session.stdout, 'data');
      pair.cut();
      assert.equal(codeOf(await session.exited), 'unavailable');
      await killed;
    });

    it('fails a command whose stream ends without an exit frame', async () => {
      stopServing();
      pair.there.mesh.handleStream(podProtocols.exec, (_from, _header, stream) => {
        stream.end(encodeFrame(frameTypes.answer, Buffer.from('{"ok":true}')));
      });
      const session = unwrap(await streams.exec(target, command));
      assert.equal(codeOf(await session.exited), 'unavailable');
    });
  });
});

const codeOf = (result: Result<unknown>): string => (result.ok ? 'ok' : result.error.code);
