// What a user sees who may list only some namespaces.

import assert from 'node:assert/strict';
import { listEverywhere } from '../../cli/client/own-namespaces.ts';
import type { Session } from '../../cli/client/session.ts';
import { refused } from '../../cli/shell/failure.ts';
import { type Client, withApi } from '../../cli/client/client.ts';

const groups = ['system:authenticated', 'system:skein:edit:shop', 'system:skein:view:blog'];
const session = {
  namespace: 'default',
  client: withApi({
    json: async () => ({ status: { userInfo: { groups } } }),
  } as unknown as Client),
} as unknown as Session;

const allowing =
  (...allowed: readonly string[]) =>
  async (namespace: string): Promise<readonly string[]> => {
    if (!allowed.includes(namespace)) throw refused('no', { code: 403, reason: 'Forbidden' });
    return [`in ${namespace}`];
  };

describe('a list across namespaces', () => {
  it('covers the cluster if that is allowed', async () => {
    assert.deepEqual(await listEverywhere(session, allowing('')), { items: ['in '] });
  });

  it("covers each of the user's namespaces otherwise, and names them", async () => {
    assert.deepEqual(await listEverywhere(session, allowing('shop', 'blog')), {
      items: ['in shop', 'in blog'],
      within: 'namespaces blog, shop',
    });
  });

  it('fails if no namespace may be listed', async () => {
    await assert.rejects(listEverywhere(session, allowing()), /no/);
  });
});
