// Discovery at a light peer that reaches no full peer, and so serves only the core group.

import assert from 'node:assert/strict';
import type { Client } from '../../cli/client/client.ts';
import { discoverResources, targetsOf } from '../../cli/client/resources.ts';
import { refused } from '../../cli/shell/failure.ts';

const pods = { resource: 'pods', responseKind: { kind: 'Pod' }, categories: ['all'] };
const core = { items: [{ versions: [{ version: 'v1', resources: [pods] }] }] };

describe('the discovery of a peer that serves only the core group', () => {
  it('finds pods, and fails with the reason for everything that needs another group', async () => {
    const failure = refused('no full peer', { code: 503, reason: 'ServiceUnavailable' });
    const json = ({ path }: { path: string }): Promise<unknown> =>
      path === '/api' ? Promise.resolve(core) : Promise.reject(failure);
    const resources = await discoverResources({ json } as Client);
    assert.equal(targetsOf(resources, ['pod', 'web'])[0]?.resource.kind, 'Pod');
    assert.throws(() => resources.named('deployments'), failure);
    assert.throws(() => resources.ofKind('apps/v1', 'Deployment'), failure);
    assert.throws(() => targetsOf(resources, ['all']), failure);
  });
});
