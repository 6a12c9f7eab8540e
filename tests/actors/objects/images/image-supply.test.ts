// The images that a replacement may not get, although no registry has refused them.

import assert from 'node:assert/strict';
import type { Stored } from '../../../../actors/kinds/kinds.ts';
import { imageObstacle } from '../../../../actors/objects/images/image-supply.ts';
import type { Departure, ImageSupply } from '../../../../actors/objects/images/image-supply.ts';
import type { ObjectView } from '../../../../actors/objects/objects.ts';
import { createMemoryStore } from '../memory-store.ts';

const image = 'app:1';
const pod = {
  metadata: { namespace: 'shop', name: 'app' },
  spec: { nodeName: 'm1', containers: [{ name: 'app', image }] },
} as Stored<'Pod'>;

const nodeOf = (name: string, architecture: string, names: readonly string[]): object => ({
  metadata: { name },
  status: {
    conditions: [{ type: 'Ready', status: 'True' }],
    nodeInfo: { architecture },
    images: [{ names }],
  },
});

interface Scenario {
  readonly fate?: Departure['fate'];
  readonly otherArchitecture?: string;
  readonly isOnOther?: boolean;
  readonly fitsOnOther?: boolean;
}

function whyNot(supply: Partial<ImageSupply>, scenario: Scenario = {}): string {
  const { fate = 'lost', otherArchitecture = 'amd64', isOnOther, fitsOnOther = true } = scenario;
  const nodes = [
    nodeOf('m1', 'amd64', [image]),
    nodeOf('m2', otherArchitecture, isOnOther === true ? [image] : []),
  ];
  const view = {
    list: (kind: string) => (kind === 'Node' ? nodes : []),
    get: (kind: string) => (kind === 'Node' ? nodes[0] : undefined),
  } as unknown as ObjectView;
  const usual = { image, policy: 'IfNotPresent', source: 'registry', isShared: false } as const;
  const obstacle = imageObstacle(
    {
      view,
      records: createMemoryStore().view,
      tryPlacement: ({ isUsable }) => [
        fitsOnOther && isUsable!('m2') ? { pod, node: 'm2' } : { pod },
      ],
      supplyOf: () => ({ node: 'm1', images: [{ ...usual, ...supply }] }),
    },
    pod,
    { machines: ['m1'], fate },
  );
  return obstacle?.why ?? '';
}

describe('an image that only one machine can start', () => {
  it('is one that is never pulled, or was built there, unless the other machine has it', () => {
    assert.match(whyNot({ policy: 'Never', source: 'local' }), /on m2: .*imagePullPolicy: Never/);
    assert.match(whyNot({ source: 'local' }, { fate: 'stays' }), /is in no registry/);
    assert.equal(whyNot({ policy: 'Never', source: 'local' }, { isOnOther: true }), '');
  });

  it('is a loaded one with one copy, which a drained machine still serves', () => {
    const loaded = { source: 'loaded', isShared: true, isOnlyCopy: true } as const;
    assert.match(whyNot(loaded), /has one copy/);
    assert.equal(whyNot(loaded, { fate: 'stays' }), '');
    assert.equal(whyNot({ ...loaded, isOnlyCopy: false }), '');
  });

  it('is one that only a leaving machine can serve, unless that hands it over', () => {
    const only = { isShared: true, isOnlyCopy: true };
    assert.match(whyNot({ ...only, source: 'gone' }, { fate: 'leaves' }), /does not have/);
    assert.equal(whyNot({ ...only, source: 'gone' }, { fate: 'stays' }), '');
    assert.equal(whyNot({ ...only, source: 'loaded' }, { fate: 'leaves' }), '');
  });

  it("is one without the other machine's architecture, if the pod may be placed there", () => {
    const arm = { otherArchitecture: 'arm64' };
    assert.match(whyNot({ architectures: ['amd64'] }, arm), /exists only for amd64/);
    assert.equal(whyNot({ architectures: ['amd64', 'arm64'] }, arm), '');
    assert.equal(whyNot({ architectures: ['amd64'] }, { ...arm, fitsOnOther: false }), '');
  });

  it('is not one whose registry gave no verdict', () => {
    assert.equal(whyNot({ source: 'unknown', policy: 'Always' }), '');
  });
});
