// The providerID of a Node: where it comes from, and when it may change.

import assert from 'node:assert/strict';
import { validateNodeUpdate } from '../../../../actors/kinds/core/node-validation.ts';
import { nodeObject } from '../../../../actors/node/containers/node-status/node-object.ts';
import type { NodeSelf } from '../../../../actors/node/containers/node-status/node-object.ts';
import { asStored } from '../../../stored-objects.ts';

const self = {
  name: 'n',
  peerId: 'p',
  taints: [],
  drivers: [],
  reserved: [],
  localStorageBytes: 0,
  machine: {},
} as unknown as NodeSelf;

const nodeWith = (providerID: string, peer = 'p') => ({
  metadata: { annotations: { 'skein.dev/peer-id': peer } },
  spec: { providerID },
});

describe('the providerID of a Node', () => {
  for (const [what, flag, existing, expected] of [
    ['names the peer by default', undefined, undefined, 'skein://p'],
    ['can be left for a cloud controller to set', 'none', nodeWith('skein://p'), undefined],
    ['stays once that has set it', 'none', nodeWith('hcloud://2'), 'hcloud://2'],
    ['is that of the flag', 'hcloud://1', nodeWith('skein://p'), 'hcloud://1'],
    ['stays when its peer restarts', undefined, nodeWith('hcloud://2'), 'hcloud://2'],
    [
      'is dropped when another peer takes the name',
      undefined,
      nodeWith('hcloud://2', 'q'),
      'skein://p',
    ],
  ] as const) {
    it(what, () => {
      assert.equal(
        nodeObject({ ...self, providerId: flag }, existing && asStored(existing), 0).spec
          ?.providerID,
        expected,
      );
    });
  }

  it('can be replaced through the API only if it is the default', () => {
    assert.deepEqual(validateNodeUpdate(nodeWith('hcloud://1'), nodeWith('skein://p')), []);
    const errors = validateNodeUpdate(nodeWith('hcloud://1'), nodeWith('hcloud://2'));
    assert.deepEqual(
      errors.map(({ path }) => path),
      ['spec.providerID'],
    );
  });
});
