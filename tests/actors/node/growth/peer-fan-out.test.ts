// How the work for Events, log searches and image blobs grows with the number of peers.

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { hash32 } from '../../../../actors/kinds/values/stable-hash.ts';
import { createBlobDownloads } from '../../../../actors/node/images/blob-downloads.ts';
import type { BlobFiles } from '../../../../actors/node/images/blob-files.ts';
import { createImageReplicas } from '../../../../actors/node/images/image-replicas.ts';
import type { OpenImageServer } from '../../../../actors/node/images/image-server.ts';
import { openPullServer } from '../../../../actors/node/images/pull-server.ts';
import { isEventHolder } from '../../../../actors/node/logs/event-holders.ts';
import { createLogSearch, type SearchHere } from '../../../../actors/node/logs/log-search.ts';
import { singleChunk } from '../../../../actors/objects/images/engine-content.ts';
import type { Member } from '../../../../mesh/index.ts';
import { failed, mapConcurrently, ok, SkeinError } from '../../../../runtime/index.ts';
import { createTestClock, createTestRandom } from '../../api/api-fixture.ts';
import { createMemoryMeshes } from '../images/memory-meshes.ts';
import { assertBounded } from './growth.ts';

const peersOf = (size: number): readonly string[] =>
  Array.from({ length: size }, (_, index) => `p${index}`);
const nothing = async () => failed(new SkeinError('not-found', 'it is not here'));

describe('the archivers of an Event', () => {
  const membersOf = (size: number): readonly Member[] =>
    createMemoryMeshes(peersOf(size)).get('p0')!.members();

  it('are the two members that earlier releases choose', () => {
    const members = membersOf(40);
    for (const uid of peersOf(20)) {
      const rankOf = (peer: string): number => hash32(`${uid}/${peer}`);
      const first = peersOf(40)
        .toSorted((a, b) => rankOf(a) - rankOf(b))
        .slice(0, 2);
      const holders = peersOf(40).filter((peer) => isEventHolder(uid, peer, members));
      assert.deepEqual(new Set(holders), new Set(first));
    }
  });

  it('are found without looking at all members', () =>
    assertBounded((size) => {
      let reads = 0;
      const members = membersOf(size).map(
        (member) => new Proxy(member, { get: (...args) => (reads++, Reflect.get(...args)) }),
      );
      for (const uid of peersOf(10))
        for (const { peer } of membersOf(size)) isEventHolder(uid, peer, members);
      return reads / size;
    }, 100));
});

describe('a request to many peers', () => {
  it('runs a bounded number of calls at once, and keeps their order', async () => {
    let [running, most] = [0, 0];
    const results = await mapConcurrently(peersOf(50), 4, async (peer) => {
      most = Math.max(most, ++running);
      await Promise.resolve();
      running--;
      return peer;
    });
    assert.deepEqual([results, most], [peersOf(50), 4]);
  });

  it('searches the logs of a bounded number of peers at once, and finds the newest lines', () =>
    assertBounded(async (size) => {
      let [open, most] = [0, 0];
      const timeOf = (index: number): number => (index * 37) % size;
      const [search] = [...createMemoryMeshes(peersOf(size)).values()].map((mesh, index) => {
        const searchHere: SearchHere = async function* ({ sinceMs = 0 }) {
          const [atMs, text] = [timeOf(index), mesh.self];
          const source = { namespace: '', pod: '', podUid: '', container: '' };
          if (atMs >= sinceMs) yield { ...source, time: `${atMs}`, atMs, text };
          yield { end: true, isCut: false };
        };
        const counting: Parameters<typeof createLogSearch>[0]['mesh'] = {
          ...mesh,
          memberNamed: (name) => ({
            ...mesh.member(name)!,
            facts: { load: { cpu: 0, memory: 0 } },
          }),
          openStream: async (...args) => {
            most = Math.max(most, ++open);
            const opened = await mesh.openStream(...args);
            if (opened.ok) opened.value.once('close', () => open--);
            return opened;
          },
        };
        return createLogSearch({
          node: mesh.self,
          mesh: counting,
          clock: createTestClock(),
          searchHere,
        });
      });
      const filters = { selector: [], contains: [], not: [], regexp: [] };
      const query = {
        ...filters,
        what: 'logs' as const,
        scope: 'all' as const,
        limit: 10,
        context: 0,
      };
      const { lines, isCut, unreachable } = await search!.search(query, peersOf(size));
      const newest = Array.from({ length: 10 }, (_, index) => size - 10 + index);
      assert.deepEqual([lines.map(({ atMs }) => atMs), isCut, unreachable], [newest, true, []]);
      return most;
    }, 200));

  it('asks a bounded number of peers to store a loaded image', () =>
    assertBounded(async (size) => {
      let asked = 0;
      const mesh = createMemoryMeshes(peersOf(size)).get('p0')!;
      const { replicate } = createImageReplicas({
        mesh: { ...mesh, openStream: () => (asked++, nothing()) },
        loadedBlobs: { size: async () => undefined },
        fetchBlob: nothing,
        loaded: () => [],
        clock: createTestClock(),
      });
      await replicate({ name: 'app', digest: 'sha256:0', blobs: [] });
      return asked;
    }, 20));
});

describe('a blob that all machines pull at once', () => {
  const blob = Buffer.alloc(1_000, 'blob');
  const digest = `sha256:${createHash('sha256').update(blob).digest('hex')}`;
  const location = { registry: 'registry.test', repository: 'app', mirrors: [] };
  const files: BlobFiles = {
    left: async () => [],
    open: async () => {
      const content = Buffer.alloc(blob.length);
      const done = async (): Promise<void> => undefined;
      return {
        firstBytes: 0,
        write: async (bytes, at) => content.set(bytes, at),
        read: async (at, most) => content.subarray(at, at + most),
        clear: done,
        close: done,
        remove: done,
      };
    },
  };

  it('leaves the registry once, and no peer sends it to more than eight others', async () => {
    const peers = peersOf(100);
    const clock = createTestClock();
    const transfers = new Map<string, number>();
    let fetches = 0;
    let answer = (): void => undefined;
    const registry = new Promise<void>((resolve) => (answer = resolve));
    const pulls = [...createMemoryMeshes(peers).values()].map(async (mesh) => {
      let ask: Parameters<OpenImageServer>[0] | undefined;
      const server = await openPullServer({
        content: { open: nothing, add: nothing, rename: nothing, forget: async () => undefined },
        loadedBlobs: { open: nothing },
        isLight: () => false,
        arrivals: createBlobDownloads(files, clock),
        registries: {
          resolve: nothing,
          open: async () => {
            fetches++;
            await registry;
            return ok({ sizeBytes: blob.length, bytes: singleChunk(blob) });
          },
        },
        mesh: {
          ...mesh,
          openStream: async (to, ...rest) => {
            const opened = await mesh.openStream(to, ...rest);
            // A referral closes its stream, so the streams that stay open are transfers.
            transfers.set(to, (transfers.get(to) ?? 0) + 1);
            if (opened.ok)
              opened.value.once('close', () => transfers.set(to, transfers.get(to)! - 1));
            return opened;
          },
        },
        peers: () => peers,
        holders: () => [],
        locate: async () => location,
        isUsedBy: () => true,
        openServer: async (handle) => {
          ask = handle;
          return { address: 'server.test', close: () => undefined };
        },
        clock,
        random: createTestRandom(),
      });
      const { username, password } = server.open({
        digest,
        location,
        isRegistryAway: false,
      }).credentials;
      const authorization = `Basic ${Buffer.from(`${username}:${password}`).toString('base64')}`;
      const url = `/v2/app/blobs/${digest}`;
      const { bytes } = await ask!({ method: 'GET', url, authorization, range: undefined });
      const chunks: Uint8Array[] = [];
      for await (const chunk of bytes!) chunks.push(chunk);
      return Buffer.concat(chunks);
    });
    const isTree = (): boolean =>
      [...transfers.values()].reduce((sum, count) => sum + count, 0) === peers.length - 1 &&
      Math.max(...transfers.values()) <= 8;
    for (let turn = 0; turn < 1_000 && !isTree(); turn++) await new Promise(setImmediate);
    assert.ok(isTree(), JSON.stringify([...transfers]));
    answer();
    assert.ok((await Promise.all(pulls)).every((received) => received.equals(blob)));
    assert.equal(fetches, 1);
  });
});
