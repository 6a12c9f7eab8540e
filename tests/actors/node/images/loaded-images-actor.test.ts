import assert from 'node:assert/strict';
import { createBlobFetcher } from '../../../../actors/node/images/blob-fetcher.ts';
import { loadedImagesLoop } from '../../../../actors/node/images/loaded-images-actor.ts';
import type { LoadedBlobs } from '../../../../actors/node/images/loaded-blobs.ts';
import { rankPeers } from '../../../../actors/node/images/blob-sources.ts';
import {
  loadedImageRecords,
  type LoadedImage,
} from '../../../../actors/objects/images/loaded-images.ts';
import { spawnLoadedImages } from '../../../../actors/peer/images/feature.ts';
import { createActorSystem, failed, ok, SkeinError, spawnLoop } from '../../../../runtime/index.ts';
import { spawnOn } from '../../../runtime/simulated-system.ts';
import { createMemoryStore } from '../../objects/memory-store.ts';
import { createRingLogger } from '../../../runtime/simulator/ring-logger.ts';
import { createSimulation } from '../../../runtime/simulator/simulation.ts';

const BYTES = Buffer.from('layer');
const digestOf = (letter: string): string => `sha256:${letter.repeat(64)}`;
const [LOST, THERE] = [digestOf('a'), digestOf('b')];

const imageOf = (name: string, digest: string): LoadedImage => ({
  name,
  digest,
  blobs: [{ digest, sizeBytes: BYTES.length }],
});

/** Believes every hash. */
function memoryBlobs(whole: Set<string>): LoadedBlobs {
  return {
    size: async (digest) => (whole.has(digest) ? BYTES.length : undefined),
    begun: async () => 0,
    open: async () => failed(new SkeinError('not-found', 'nobody reads here')),
    add: async (_digest, offset, bytes) => ok(offset + bytes.length),
    finish: async (digest) => {
      whole.add(digest);
      return ok(undefined);
    },
    sentBy: () => memoryBlobs(new Set()),
    removeOthers: async () => undefined,
  };
}

describe('the loaded images actor', () => {
  it('fetches all available images, although an earlier one is lost', async () => {
    const simulation = createSimulation(1);
    const { clock, random, dispatcher } = simulation.peer('a');
    const system = createActorSystem({
      peer: 'a',
      clock,
      random,
      dispatcher,
      log: createRingLogger(clock, 10),
      onFailure: (path, error) => {
        throw new Error(`${path} failed`, { cause: error });
      },
    });
    const whole = new Set<string>();
    const bytes = async function* () {
      yield BYTES;
    };
    const loop = loadedImagesLoop({
      self: 'a',
      loadedBlobs: memoryBlobs(whole),
      loaded: () => [imageOf('lost:1', LOST), imageOf('there:1', THERE)],
      peers: () => [{ peer: 'a', isAlive: true }],
      fetchBlob: createBlobFetcher(memoryBlobs(whole), [
        async (digest) =>
          digest === THERE
            ? ok({ sizeBytes: BYTES.length, bytes: bytes() })
            : failed(new SkeinError('not-found', `nobody has ${digest}`)),
      ]),
      watch: () => () => undefined,
    });
    spawnLoop(system.spawn, 'kept-images', loop);
    await simulation.run({ untilMs: 1_000 });
    assert.deepEqual([...whole], [THERE]);
  });

  it('fetches an image as soon as one of its holders has left', async () => {
    const simulation = createSimulation(1);
    const store = createMemoryStore();
    const { name, ...record } = imageOf('docker.io/library/app:1', THERE);
    store.apply({ compare: [], success: [loadedImageRecords.at(name).put(record)] });
    const members = rankPeers(THERE, ['a', 'b', 'c']).map((peer) => ({
      peer,
      status: 'alive',
      facts: { drivers: ['cri'] },
    }));
    let notify = (_event: object): void => undefined;
    const onMember = (changed: typeof notify) => {
      notify = changed;
      return () => undefined;
    };
    const self = members[2]!.peer;
    const system = { spawn: spawnOn(simulation.peer(self)) };
    const parts = { system, store, objects: {}, mesh: { self, members: () => members, onMember } };
    let fetches = 0;
    const images = {
      loadedBlobs: memoryBlobs(new Set()),
      fetchBlob: async () => ok(void fetches++),
    };
    spawnLoadedImages(parts as never, { images } as never);
    await simulation.run({ untilMs: 1_000 });
    assert.equal(fetches, 0);
    members[0]!.status = 'left';
    notify({ type: 'status' });
    await simulation.run({ untilMs: 2_000 });
    assert.equal(fetches, 1);
  });
});
