// An API client for one simulated peer, with a request timeout.

import { bodyOf, type ApiResponse } from '../../actors/api/request/api-request.ts';
import type { UpMember, Cluster } from './cluster.ts';

/** How long a client waits for an answer, ms. */
const patienceMs = 15_000;

export interface ApiAnswer {
  /** 0 means that no response came and the outcome is unknown. */
  readonly status: number;
  // oxlint-disable-next-line typescript/no-explicit-any -- answers of any kind; the caller knows which it asked for
  readonly body: any;
  /** Warning headers, which show whether a read was stale. */
  readonly warnings: readonly string[];
}

export interface ApiCall {
  readonly method: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';
  /** With its query. */
  readonly path: string;
  readonly body?: unknown;
  /** Default: the administrator. */
  readonly user?: typeof admin;
}

/** The identity in the clients' certificate. */
export const admin = { name: 'admin', groups: ['system:masters'] };

/** Resolves in virtual time, with status 0 when the peer died or was too slow. */
export function call(cluster: Cluster, member: UpMember, asked: ApiCall): Promise<ApiAnswer> {
  const { host, peer } = member.life;
  const [path = '', query = ''] = asked.path.split('?');
  return new Promise((resolve) => {
    const unknown: ApiAnswer = { status: 0, body: undefined, warnings: [] };
    const patience = cluster.simulation.schedule(patienceMs, () => resolve(unknown));
    const answered = (response: ApiResponse): void => {
      // A process that has died meanwhile never sends its response.
      if (host.status() !== 'running') return;
      patience.cancel();
      const body = structuredClone(bodyOf(response));
      const warning = response.headers['warning'] ?? [];
      const warnings = typeof warning === 'string' ? [warning] : warning;
      cluster.simulation.schedule(1, () => resolve({ status: response.status, body, warnings }));
    };
    host.schedule(1, () => {
      void peer.gateway
        .handle({
          method: asked.method,
          path,
          query: new URLSearchParams(query),
          headers: {
            'content-type':
              asked.method === 'PATCH' ? 'application/merge-patch+json' : 'application/json',
          },
          body:
            asked.body === undefined ? Buffer.alloc(0) : Buffer.from(JSON.stringify(asked.body)),
          certificateUser: asked.user ?? admin,
        })
        .then(answered);
    });
  });
}
