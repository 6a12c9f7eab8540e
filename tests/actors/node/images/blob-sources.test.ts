import assert from 'node:assert/strict';
import { blobOrder, type BlobSourceInputs } from '../../../../actors/node/images/blob-sources.ts';

const peers = Array.from({ length: 10 }, (_, index) => `peer-${index}`);
const desired = (change: Partial<BlobSourceInputs>): BlobSourceInputs => ({
  digest: 'sha256:1',
  self: 'peer-0',
  peers,
  holders: [],
  isRegistryAway: false,
  ...change,
});

describe('the source of a blob', () => {
  it('is the same peer for all, which fetches from the registry', () => {
    const firsts = peers.map((self) => blobOrder(desired({ self }))[0]!);
    const named = firsts.flatMap((step) => (step.type === 'peer' ? [step.peer] : []));
    assert.equal(new Set(named).size, 1);
    assert.equal(firsts.filter(({ type }) => type === 'registry').length, 1);
    assert.equal(named.length, peers.length - 1);
  });

  it('is fetched from the registry by a full peer', () => {
    const isLight = (peer: string): boolean => peer !== 'peer-4';
    assert.deepEqual(blobOrder(desired({ isLight })), [
      { type: 'peer', peer: 'peer-4', mayFetch: true },
      { type: 'registry' },
    ]);
  });

  it('is another peer for another blob', () => {
    const digests = peers.map((_, index) => `sha256:${index}`);
    const firsts = digests.map((digest) => JSON.stringify(blobOrder(desired({ digest }))[0]));
    assert.ok(new Set(firsts).size > 3);
  });

  it('is first a peer that has the image, unless it is dead', () => {
    const steps = blobOrder(desired({ holders: ['gone', 'peer-0', 'peer-7'] }));
    assert.deepEqual(steps[0], { type: 'peer', peer: 'peer-7', mayFetch: false });
  });

  it('is every peer while the registry is unreachable, and none fetches', () => {
    const steps = blobOrder(desired({ isRegistryAway: true }));
    assert.equal(steps.length, peers.length - 1);
    assert.ok(steps.every((step) => step.type === 'peer' && !step.mayFetch));
  });
});
