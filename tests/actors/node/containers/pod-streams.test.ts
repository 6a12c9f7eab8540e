// Logs, exec and connections of pods that are processes: on this peer, and the same through another one.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { duplexPair, PassThrough, Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import {
  createPodStreams,
  podProtocols,
} from '../../../../actors/node/containers/streams/mesh-pod-streams.ts';
import {
  encodeFrame,
  frameTypes,
  receiveFrames,
} from '../../../../actors/node/containers/streams/stream-frames.ts';
import type { PodStreams } from '../../../../actors/objects/containers/pod-streams.ts';
import { ok } from '../../../../runtime/index.ts';
import { createFakeStreams } from '../../api/fake-streams.ts';
import { valueOf } from './driver-compliance.ts';
import { describePodStreams, pairedMeshes } from './pod-streams-suite.ts';
import { makeProcessHarness } from './process-driver-harness.ts';

for (const via of ['on this peer', 'through another peer'] as const) {
  describePodStreams(via, 'processes', () =>
    makeProcessHarness({ logFileBytes: 4_000, logFiles: 200 }),
  );
}

describe('a stream that another peer opens', () => {
  it('is refused when its header is malformed', async () => {
    const { here, there } = pairedMeshes();
    const nothing = {} as PodStreams;
    const server = createPodStreams({ node: 'there', local: nothing, mesh: there });
    for (const protocol of Object.values(podProtocols)) {
      for (const header of [
        null,
        'x',
        {},
        { target: { node: 'there' } },
        {
          target: { node: 'there', uid: 'u' },
          port: 99_999,
          options: { container: 1, command: 'x' },
        },
      ]) {
        const stream = valueOf(await here.openStream('peer-there', protocol, header));
        const answer = await text(stream);
        assert.match(answer, /"code":"invalid"/);
      }
    }
    server.close();
  });

  it('carries the output that is left when the command has ended', async () => {
    const { here, there } = pairedMeshes();
    const local = createFakeStreams();
    const server = createPodStreams({ node: 'there', local, mesh: there });
    const asker = createPodStreams({ node: 'here', local, mesh: here });
    const next = local.nextCommand();
    const options = { container: '', command: ['cat'], stdin: false, tty: false };
    const session = valueOf(await asker.exec({ node: 'there', uid: 'pod' }, options));
    const { stdout, stderr, exit } = await next;
    const pieces = Array.from({ length: 10 }, (_, digit) => String(digit).repeat(100_000));
    for (const piece of pieces) stdout.write(piece);
    stdout.end();
    stderr.end();
    exit(ok(3));
    assert.equal((await text(session.stdout)) === pieces.join(''), true);
    assert.equal(valueOf(await session.exited), 3);
    for (const one of [server, asker]) one.close();
  });

  it('is still read after an input that ended while the command lagged behind', async () => {
    const [far, near] = duplexPair();
    // Like the streams of an engine, it stays open after its end.
    const input = new PassThrough({ autoDestroy: false, highWaterMark: 1 });
    const killed = new Promise<void>((resolve) => {
      receiveFrames(near, ({ type, payload }) => {
        if (type === frameTypes.stdin) return input.write(payload) ? undefined : input;
        if (type === frameTypes.stdinEnd) input.end();
        else resolve();
        return undefined;
      });
    });
    const frameOf = (type: number): Buffer => encodeFrame(type, Buffer.from('bytes'));
    const paused = once(near, 'pause');
    far.write(Buffer.concat([frameOf(frameTypes.stdin), frameOf(frameTypes.stdinEnd)]));
    await paused;
    far.write(frameOf(frameTypes.kill));
    input.resume();
    await killed;
  });

  it('is checked against network policies for the original client, if the other peer names it', async () => {
    const { here, there } = pairedMeshes();
    const local = {
      connect: () => Promise.resolve(ok(Readable.from(['hello']).compose(new PassThrough()))),
    } as unknown as PodStreams;
    const asked: unknown[] = [];
    const server = createPodStreams({
      node: 'there',
      local,
      mesh: there,
      mayConnect: (connection) => {
        asked.push(connection);
        return connection.client !== '10.0.0.1';
      },
    });
    const asker = createPodStreams({ node: 'here', local, mesh: here });
    const outcomes: unknown[] = [];
    for (const client of ['10.0.0.1', '10.0.0.2', undefined]) {
      const connected = await asker.connect({ node: 'there', uid: 'pod' }, 80, client);
      outcomes.push(connected.ok ? await text(connected.value) : connected.error.code);
    }
    assert.deepEqual(outcomes, ['forbidden', 'hello', 'hello']);
    const pod = { from: 'peer-here', podUid: 'pod', port: 80, protocol: 'TCP' };
    assert.deepEqual(asked, [
      { ...pod, client: '10.0.0.1' },
      { ...pod, client: '10.0.0.2' },
    ]);
    for (const one of [server, asker]) one.close();
  });
});
