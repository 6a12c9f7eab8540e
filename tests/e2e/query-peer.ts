// One real peer with a heap of 256 MB, for tests of the limits on metrics and logs.

import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { text } from 'node:stream/consumers';
import { tlsOf } from '../../cli/client/https-transport.ts';
import { somePorts } from '../some-ports.ts';
import { createSmallZone, type SmallZone } from './small-zone.ts';

export const PEER = 'one';

export interface Reply {
  readonly status: number;
  readonly body: string;
}

export interface QueryPeer {
  readonly zone: SmallZone;
  readonly get: (path: string) => Promise<Reply>;
  /** Posts a form to Prometheus' API. */
  readonly post: (
    path: string,
    form: ConstructorParameters<typeof URLSearchParams>[0],
  ) => Promise<Reply>;
}

/** Starts the peer before the tests of the enclosing suite, and ends it after them. */
export function useQueryPeer(): QueryPeer {
  const zone = createSmallZone(async () => {
    const [mesh, api] = await somePorts(2);
    return {
      inside: ['env', 'NODE_OPTIONS=--max-old-space-size=256'],
      words: [`--mesh-listen=127.0.0.1:${mesh}`, `--api-listen=127.0.0.1:${api}`],
      reach: (url) => Promise.resolve(url),
    };
  });
  before(() => zone.start(PEER));
  after(() => zone.end());
  const send = async (path: string, form?: string): Promise<Reply> => {
    const outgoing = request(`${zone.apiOf(PEER)}${path}`, {
      ...tlsOf(zone.at(PEER).peer()),
      agent: false,
      method: form === undefined ? 'GET' : 'POST',
      headers: { 'content-type': 'application/x-www-form-urlencoded' },
    });
    const [response] = (await once(outgoing.end(form), 'response')) as [IncomingMessage];
    return { status: response.statusCode ?? 0, body: await text(response) };
  };
  return {
    zone,
    get: (path) => send(path),
    post: (path, form) => send(`/prometheus/api/v1/${path}`, new URLSearchParams(form).toString()),
  };
}
