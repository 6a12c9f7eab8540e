// Frames between pods on streams of the mesh: to the right machine, from the right pods, and never more than fit.

import assert from 'node:assert/strict';
import { Duplex, PassThrough } from 'node:stream';
import { openFrameCarrier } from '../../../../../actors/node/routing/pod-network/frame-carrier.ts';
import {
  createFrameSplitter,
  isFromRange,
  withLength,
} from '../../../../../actors/node/routing/pod-network/mesh-frames.ts';
import { ok } from '../../../../../runtime/index.ts';
import { createSimulation } from '../../../../runtime/simulator/simulation.ts';

const B = '0a:58:0a:f4:02:00';
const neighbour = { peer: 'b', linkAddress: B, ranges: ['10.244.2.0/24'] };

/** An IPv4 packet in its frame, to machine `b`. */
function frameFrom(address: string, bytes = 100): Buffer {
  const frame = Buffer.alloc(22 + bytes);
  Buffer.from(B.replaceAll(':', ''), 'hex').copy(frame, 8);
  frame.writeUInt16BE(0x08_00, 20);
  Buffer.from(address.split('.').map(Number)).copy(frame, 22 + 12);
  return frame;
}

describe('the frame carrier', () => {
  const { clock } = createSimulation(1).peer('a');
  const setUp = async (stream: Duplex) => {
    const opened: string[] = [];
    const delivered: Buffer[] = [];
    let take: (frame: Buffer) => void = () => undefined;
    let come: (from: string, header: unknown, stream: Duplex) => void = () => undefined;
    const carrier = await openFrameCarrier({
      clock,
      mesh: {
        openStream: (to) => {
          opened.push(to);
          return Promise.resolve(ok(stream));
        },
        handleStream: (_protocol, handler) => {
          come = handler;
          return () => undefined;
        },
      },
      open: (taken) => {
        take = taken;
        const deliver = (frame: Uint8Array): void => void delivered.push(Buffer.from(frame));
        return Promise.resolve(ok({ deliver, close: () => undefined }));
      },
    });
    assert.ok(carrier.ok);
    carrier.value.add(neighbour);
    return { carrier: carrier.value, take, come, opened, delivered };
  };

  it('delivers frames to the machine that they name, also those sent before there was a stream', async () => {
    const written: Buffer[] = [];
    const stream = new Duplex({
      read: () => undefined,
      write: (bytes: Buffer, _encoding, done) => {
        written.push(bytes);
        done();
      },
    });
    const { take, opened, carrier } = await setUp(stream);
    const frames = [frameFrom('10.244.1.2'), frameFrom('10.244.1.3', 200)];
    for (const frame of frames) take(frame);
    await new Promise(setImmediate);
    assert.deepEqual(opened, ['b']);
    const cut: Buffer[] = [];
    createFrameSplitter((frame) => cut.push(frame))(Buffer.concat(written));
    assert.deepEqual(cut, frames);
    carrier.close();
  });

  it('drops excess frames, so that other mesh traffic is not delayed', async () => {
    const stuck = new Duplex({ read: () => undefined, write: () => undefined });
    const { take, carrier } = await setUp(stuck);
    take(frameFrom('10.244.1.2'));
    await new Promise(setImmediate);
    for (let i = 0; i < 100; i++) take(frameFrom('10.244.1.2', 16_000));
    assert.ok(stuck.writableLength < 300_000);
    assert.ok(carrier.counters.lost > 50);
    carrier.close();
  });

  it('delivers only what comes from pods of the machine that sends it', async () => {
    const { come, delivered, carrier } = await setUp(new PassThrough());
    const stream = new PassThrough();
    come('b', {}, stream);
    const own = frameFrom('10.244.2.7');
    for (const frame of [own, frameFrom('10.244.3.7')]) stream.write(withLength(frame));
    await new Promise(setImmediate);
    assert.deepEqual(delivered, [own]);
    const nonsense = new PassThrough();
    come('b', {}, nonsense);
    nonsense.write(Buffer.from([0, 1, 0]));
    await new Promise(setImmediate);
    assert.ok(nonsense.destroyed);
    carrier.close();
  });
});

describe('frames', () => {
  it('are reassembled wherever the stream was split', () => {
    const frames = [frameFrom('10.244.1.2', 30), frameFrom('10.244.1.3', 40)];
    const bytes = Buffer.concat(frames.map(withLength));
    for (let at = 0; at <= bytes.length; at++) {
      const cut: Buffer[] = [];
      const take = createFrameSplitter((frame) => cut.push(Buffer.from(frame)));
      assert.ok(take(bytes.subarray(0, at)) && take(bytes.subarray(at)));
      assert.deepEqual(cut, frames);
    }
  });

  it('belong to the range of their sender, in both families', () => {
    assert.ok(isFromRange(frameFrom('10.244.2.255'), ['10.244.2.0/24']));
    assert.ok(!isFromRange(frameFrom('10.244.3.0'), ['10.244.2.0/24', 'fd00::/64']));
    assert.ok(isFromRange(frameFrom('10.245.3.0'), ['10.244.0.0/15']));
    const six = frameFrom('0.0.0.0');
    six.writeUInt16BE(0x86_dd, 20);
    six.writeUInt16BE(0xfd_00, 22 + 8);
    assert.ok(isFromRange(six, ['fd00::/64']));
    assert.ok(!isFromRange(six.subarray(0, 30), ['fd00::/64']));
  });
});
