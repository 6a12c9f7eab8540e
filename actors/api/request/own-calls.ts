// Calls a peer's own API from within the peer, as a given user, so that authorization, admission and audit apply.

import type { CallApi } from '../../objects/maintenance/maintenance-api.ts';
import type { ApiHandler } from '../api-server.ts';
import type { Status } from '../status.ts';
import { bodyOf, type User } from './api-request.ts';

export const callOwnApi =
  (gateway: Pick<ApiHandler, 'handle'>, user: User): CallApi =>
  async ({ method, path, body }) => {
    const { pathname, searchParams } = new URL(path, 'https://peer');
    const response = await gateway.handle({
      method,
      path: pathname,
      query: searchParams,
      headers: { 'content-type': 'application/json', 'user-agent': 'skein-maintenance' },
      body: Buffer.from(body === undefined ? '' : JSON.stringify(body)),
      certificateUser: user,
    });
    const { status } = response;
    if (status < 300) return { status, body: bodyOf(response) };
    const { message = '', details } = (bodyOf(response) ?? {}) as Partial<Status>;
    const cause = details?.causes?.find(({ reason }) => reason === 'DisruptionBudget')?.message;
    if (cause === undefined) return { status, message };
    return { status, message: `${message.replace(cause, '').trimEnd()} ${cause}` };
  };
