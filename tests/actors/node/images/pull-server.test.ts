import assert from 'node:assert/strict';
import { createBlobDownloads } from '../../../../actors/node/images/blob-downloads.ts';
import type { BlobFiles } from '../../../../actors/node/images/blob-files.ts';
import type { OpenImageServer } from '../../../../actors/node/images/image-server.ts';
import { openPullServer } from '../../../../actors/node/images/pull-server.ts';
import { failed, SkeinError } from '../../../../runtime/index.ts';
import { createTestClock, createTestRandom } from '../../api/api-fixture.ts';

const DIGEST = `sha256:${'e'.repeat(64)}`;
const PEERS = ['self', 'a', 'b', 'c', 'd', 'e'];

const files: BlobFiles = {
  left: async () => [],
  open: async () => ({
    firstBytes: 0,
    write: async () => undefined,
    read: async () => Buffer.alloc(0),
    clear: async () => undefined,
    close: async () => undefined,
    remove: async () => undefined,
  }),
};

describe('a machine that pulls what many others have', () => {
  it("does not always ask the same one first, and passes on the registry's refusal", async () => {
    const clock = createTestClock();
    const nothing = async () => failed(new SkeinError('not-found', 'it is not here'));
    let ask: Parameters<OpenImageServer>[0] | undefined;
    let asked: string[] = [];
    const refusals = [
      [new SkeinError('not-found', 'no such blob'), 404],
      [new SkeinError('unauthorized', 'denied'), 403],
      [new SkeinError('unavailable', 'rate limit', { status: 429 }), 429],
      [new SkeinError('unavailable', 'no route'), 502],
    ] as const;
    let [refusal, status]: readonly [SkeinError, number] = refusals[0];
    const desk = await openPullServer({
      content: { open: nothing, add: nothing, rename: nothing, forget: async () => undefined },
      loadedBlobs: { open: nothing },
      arrivals: createBlobDownloads(files, clock),
      registries: { resolve: nothing, open: async () => failed(refusal) },
      mesh: {
        self: 'self',
        openStream: async (peer) => {
          asked.push(peer);
          return nothing();
        },
        handleStream: () => () => undefined,
      },
      peers: () => PEERS,
      isLight: () => false,
      holders: () => PEERS,
      locate: async (image) => ({ ...image, mirrors: [] }),
      isUsedBy: () => true,
      openServer: async (answer) => {
        ask = answer;
        return { address: 'door.test', close: () => undefined };
      },
      clock,
      random: createTestRandom(),
    });
    const first = new Set<string>();
    for (let pulls = 0; pulls < 20; pulls++) {
      asked = [];
      [refusal, status] = refusals[pulls % refusals.length]!;
      const location = { registry: 'registry.test', repository: 'app', mirrors: [] };
      const { credentials, close, failure } = desk.open({
        digest: DIGEST,
        location,
        isRegistryAway: false,
      });
      const shown = Buffer.from(`${credentials.username}:${credentials.password}`);
      const authorization = `Basic ${shown.toString('base64')}`;
      const url = `/v2/app/manifests/${DIGEST}`;
      assert.equal(
        (await ask!({ method: 'GET', url, authorization, range: undefined })).status,
        status,
      );
      assert.equal(failure()?.message, `registry.test: ${refusal.message}`);
      first.add(asked[0]!);
      close();
    }
    desk.close();
    assert.ok(first.size > 2, [...first].join());
  });
});
