// The labels, taints and price of a Node after its peer has restarted with other flags.

import assert from 'node:assert/strict';
import type { Stored } from '../../../../../actors/kinds/kinds.ts';
import {
  nodeObject,
  type NodeSelf,
} from '../../../../../actors/node/containers/node-status/node-object.ts';
import { asStored } from '../../../../stored-objects.ts';

const BARE = {
  name: 'n',
  peerId: 'p',
  zone: 'paris',
  labels: {},
  taints: [],
  drivers: [],
  reserved: [],
  localStorageBytes: 0,
  machine: {},
  hasAllFlags: true,
} as unknown as NodeSelf;
const FLAGS = {
  labels: { disk: 'ssd', rack: '1', 'topology.kubernetes.io/region': 'eu' },
  taints: [{ key: 'gpu', effect: 'NoSchedule' }],
  price: '2',
};

const start = (flags: Partial<NodeSelf>, node?: Stored<'Node'>): Stored<'Node'> =>
  asStored(nodeObject({ ...BARE, ...flags }, node, 0));

const marksOf = ({ metadata: { labels = {}, annotations }, spec }: Stored<'Node'>): string =>
  [
    ...['disk', 'rack', 'own', 'topology.kubernetes.io/region'].map((key) => labels[key] ?? '-'),
    spec?.taints?.map(({ key }) => key).join() || '-',
    annotations?.['skein.dev/price'] ?? '-',
  ].join(' ');

describe('the marks that flags put on a Node', () => {
  const marked = start(FLAGS);

  it("end with a service's flags, and come back with them", () => {
    assert.equal(marksOf(marked), 'ssd 1 - eu gpu 2');
    assert.deepEqual(start(FLAGS, marked), marked);
    assert.equal(marksOf(start({ labels: { rack: '2' } }, marked)), '- 2 - paris - -');
    assert.equal(marksOf(start(FLAGS, start({}, marked))), marksOf(marked));
  });

  it('stay if a user has set or changed them', () => {
    const labels = { ...marked.metadata.labels, rack: '7', own: 'yes' };
    const taints = [...FLAGS.taints, { key: 'busy', effect: 'NoSchedule' }];
    const edited = { ...marked, metadata: { ...marked.metadata, labels }, spec: { taints } };
    assert.equal(marksOf(start({}, edited)), '- 7 yes paris busy -');
  });

  it('stay if the peer is started by hand without them, or another machine takes the name', () => {
    for (const flags of [{ hasAllFlags: false }, { peerId: 'other' }])
      assert.equal(marksOf(start(flags, marked)), 'ssd 1 - paris gpu 2');
  });
});
