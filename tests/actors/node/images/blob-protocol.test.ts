import assert from 'node:assert/strict';
import {
  requestBlob,
  BLOB_PROTOCOL,
  serveBlob,
} from '../../../../actors/node/images/blob-protocol.ts';
import { ok, type Clock } from '../../../../runtime/index.ts';
import { createTestClock } from '../../api/api-fixture.ts';
import { createMemoryMeshes } from './memory-meshes.ts';

const question = { digest: `sha256:${'c'.repeat(64)}`, offset: 0 };

describe('a peer that is asked for a blob', () => {
  const peers = () => {
    const meshes = createMemoryMeshes(['asking', 'giving']);
    const ask = (clock: Clock) => requestBlob(meshes.get('asking')!, 'giving', question, clock);
    return { giving: meshes.get('giving')!, ask };
  };

  it('reports an error when its lookup fails, so that the next source is tried', async () => {
    const clock = createTestClock();
    const { giving, ask } = peers();
    const inspect = async () => {
      throw new Error('no space left on device');
    };
    giving.handleStream(BLOB_PROTOCOL, (_peer, header, stream) => {
      void serveBlob(stream, header, inspect, clock);
    });
    const given = await ask(clock);
    assert.match(given.ok ? '' : given.error.message, /no space left/);
  });

  it('times out when it stops sending, before its response or after', async () => {
    const clock = createTestClock();
    const { giving, ask } = peers();
    const stop = giving.handleStream(BLOB_PROTOCOL, () => undefined);
    const waiting = ask(clock);
    await clock.advance(10 * 60_000);
    const given = await waiting;
    assert.equal(given.ok ? '' : given.error.code, 'timeout');
    stop();
    const stuck = async function* () {
      yield Buffer.from('0123');
      await new Promise(() => undefined);
    };
    giving.handleStream(BLOB_PROTOCOL, (_peer, header, stream) => {
      void serveBlob(stream, header, async () => ok({ sizeBytes: 9, bytes: stuck() }), clock);
    });
    const begun = await ask(clock);
    assert.ok(begun.ok);
    const read = async (): Promise<void> => {
      for await (const bytes of begun.value.bytes) assert.equal(bytes.length, 4);
    };
    const broken = assert.rejects(read(), { code: 'timeout' });
    await clock.advance(10 * 60_000);
    await broken;
  });
});
