// The certificate of a node ends with its peer's membership.

import { equal } from 'node:assert/strict';
import { createApiHandler } from '../../../actors/api/api-server.ts';
import { createFixture, request } from './api-fixture.ts';

describe("a node's certificate", () => {
  it('is refused once its peer has left or was removed', async () => {
    const { options } = await createFixture({ roles: true });
    const { handle } = createApiHandler({
      ...options,
      hasEnded: ({ name }) => name === 'system:node:gone',
    });
    const statusOf = async (node: string): Promise<number> => {
      const certificateUser = { name: `system:node:${node}`, groups: ['system:nodes'] };
      return (await handle({ ...request('GET', '/version'), certificateUser })).status;
    };
    equal(await statusOf('here'), 200);
    equal(await statusOf('gone'), 401);
  });
});
