// Skein's API server, set up to receive the same requests as the real one.

import { bodyOf } from '../../../actors/api/request/api-request.ts';
import { createFixture } from '../../actors/api/api-fixture.ts';
import type { Ask } from './question.ts';

/** An API server over an in-memory store, in a zone whose peers know all kinds. */
export async function startSkein(): Promise<Ask> {
  const { ask } = await createFixture({ roles: true, lacksDefaultLevel: true });
  return async ({ method, target, body, type = 'application/json', accept }) => {
    const headers = {
      ...(body === undefined ? {} : { 'content-type': type }),
      ...(accept === undefined ? {} : { accept }),
    };
    const response = await ask(method, target, body, headers);
    const said = response.type === 'text' ? response.text : bodyOf(response);
    // As it would come over a socket.
    return { code: response.status, body: JSON.parse(JSON.stringify(said)) as unknown };
  };
}
