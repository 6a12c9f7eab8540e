// The guards of ephemeral machines: who gets the executable, and which machines stay.

import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { createExecutableDownload } from '../../../../actors/api/machines/executable-download.ts';
import { removalDelayMs } from '../../../../actors/zone/machines/gone-machines.ts';
import { volumeMachinesController } from '../../../../actors/zone/machines/volume-machines.ts';
import { createSeededRandom } from '../../../../runtime/index.ts';
import { viewOf } from '../../objects/view-of.ts';

const DISABLED = 'cluster-autoscaler.kubernetes.io/scale-down-disabled';

describe('the download of the executable', () => {
  const downloadOf = () => {
    const download = createExecutableDownload({
      architecture: 'x64',
      open: async () => ({ digest: 'sha256:1', bytes: Readable.from(['program']) }),
      keyOf: (id) => (id === 'good' ? 'KEY' : undefined),
    });
    return async (token: string, processor = 'x86_64'): Promise<number> => {
      const request = {
        method: 'GET',
        path: '/executable',
        body: new Uint8Array(),
        headers: { 'skein-token': token },
      };
      return (await download({ ...request, query: new URLSearchParams({ processor }) })).status;
    };
  };

  it('needs the key of a usable token', async () => {
    const status = downloadOf();
    for (const token of ['', '.', 'good', 'good.', 'good.KEX', 'other.', 'other.KEY'])
      assert.equal(await status(token), 401, token);
    assert.equal(await status('good.KEY'), 200);
  });

  it('is refused for another processor, and for the ninth machine at once', async () => {
    const status = downloadOf();
    assert.equal(await status('good.KEY', 'aarch64'), 404);
    for (let machine = 0; machine < 8; machine++) assert.equal(await status('good.KEY'), 200);
    assert.equal(await status('good.KEY'), 429);
  });
});

describe('a dead ephemeral machine', () => {
  it('is removed after five minutes, sooner without its Node, and never with a volume', () => {
    const machine = { deadForMs: 60_000, isWanted: true, storesVolumes: false };
    assert.equal(removalDelayMs(machine), 240_000);
    assert.equal(removalDelayMs({ ...machine, isWanted: false }), 0);
    assert.equal(
      removalDelayMs({ deadForMs: 1e9, isWanted: false, storesVolumes: true }),
      Infinity,
    );
  });
});

describe('the annotation for Cluster Autoscaler', () => {
  it("is on machines with volumes, and leaves a user's own alone", () => {
    const node = (name: string, annotations: Record<string, string> = {}) =>
      ({
        kind: 'Node',
        object: { metadata: { name, annotations }, spec: { providerID: `cloud://${name}` } },
      }) as const;
    const matchExpressions = [{ key: 'kubernetes.io/hostname', operator: 'In', values: ['full'] }];
    const volume = {
      metadata: { name: 'data' },
      spec: { nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } } },
    };
    const view = viewOf([
      node('full'),
      node('emptied', { [DISABLED]: 'true', 'skein.dev/stores-volumes': 'true' }),
      node('pinned', { [DISABLED]: 'true' }),
      { kind: 'PersistentVolume', object: volume },
    ]);
    const { writes } = volumeMachinesController.reconcile(view, 'all', {
      nowMs: 0,
      random: createSeededRandom(1),
    });
    assert.deepEqual(
      Object.fromEntries(
        writes.map(({ object: { metadata } }) => [
          metadata?.name,
          metadata?.annotations?.[DISABLED],
        ]),
      ),
      { full: 'true', emptied: undefined },
    );
  });
});
