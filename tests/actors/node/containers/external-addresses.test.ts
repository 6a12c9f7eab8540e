// The ExternalIP addresses of a Node across restarts of its peer.

import assert from 'node:assert/strict';
import { nodeObject } from '../../../../actors/node/containers/node-status/node-object.ts';
import type { NodeSelf } from '../../../../actors/node/containers/node-status/node-object.ts';
import { publicAddressesOf } from '../../../../actors/objects/routing/machine-ports.ts';
import { asStored } from '../../../stored-objects.ts';

const self = {
  name: 'n',
  taints: [],
  drivers: [],
  reserved: [],
  localStorageBytes: 0,
  machine: {},
} as unknown as NodeSelf;
const existing = nodeObject({ ...self, peerId: 'p', publicAddresses: ['192.0.2.1'] }, undefined, 0);

describe('the public addresses of a Node', () => {
  for (const [what, peerId, publicAddresses, expected] of [
    ['stay when its peer restarts without the flag', 'p', undefined, ['192.0.2.1']],
    ['are those of the flag', 'p', ['192.0.2.2'], ['192.0.2.2']],
    ['are removed by none', 'p', [], []],
    ['are dropped when another peer takes the name', 'q', undefined, []],
  ] as const) {
    it(what, () => {
      const node = nodeObject({ ...self, peerId, publicAddresses }, asStored(existing), 0);
      assert.deepEqual(publicAddressesOf(asStored(node)), expected);
    });
  }
});
