// Hands a browser's login over between peers: names the peers that may get a code, and redeems the codes for this one.
//
// Redeeming needs no write, so it works without a quorum. A code is for one peer, whose memory makes it single-use.

import type { Store } from '../../../consensus/index.ts';
import type { Mesh } from '../../../mesh/index.ts';
import { ok, type Clock } from '../../../runtime/index.ts';
import { signedOut } from '../../objects/users/credentials.ts';
import { dashboardPeers, type DashboardPeer } from '../../objects/users/dashboard-peers.ts';
import { withLoginPeer } from '../../objects/users/logins.ts';
import { CATCH_UP_TIMEOUT_MS, changeRecord } from '../../objects/users/record-changes.ts';
import { idOf, userIn, userRecords, type Login } from '../../objects/users/records.ts';
import type { ApiRequest } from '../request/api-request.ts';
import { unauthorized } from '../status.ts';
import { openHandOverCode, parseHandOverCode, type HandOverCode } from './hand-over-code.ts';

/** Long enough to get past the browser's certificate warning. */
const CODE_LIFETIME_MS = 5 * 60_000;
/** The most other peers that a page offers. */
const PEERS_LIMIT = 4;

const UNUSABLE = 'this link was already used, has expired, or is for another peer';

export interface HandOverDependencies {
  readonly store: Store;
  readonly clock: Clock;
  readonly mesh: Pick<Mesh, 'self' | 'members'>;
}

export interface PeerOffer {
  readonly self: string;
  /** Codes are dated by the cluster's clock, since the browser's may be wrong. */
  readonly nowMs: number;
  readonly peers: readonly Omit<DashboardPeer, 'logins'>[];
}

export interface HandOver {
  /** The first few other peers. The query `id` asks for one peer instead. */
  readonly offer: (request: Pick<ApiRequest, 'headers' | 'query'>) => PeerOffer;
  /** Throws 401. */
  readonly redeem: (code: string) => Promise<{ readonly user: string; readonly token: string }>;
}

export function createHandOver({ store, clock, mesh }: HandOverDependencies): HandOver {
  /** Earlier codes may have been used before this peer restarted. */
  const startedAtMs = clock.wallMs();
  /** The date of the last code of each login. Only later codes are accepted. */
  const usedAtMs = new Map<string, number>();

  const loginFor = ({ name, id }: HandOverCode): Login | undefined =>
    userIn(store.view, name)?.logins.find(
      ({ type, hash, expiresAtMs }) =>
        type === 'browser' && idOf(hash) === id && expiresAtMs > clock.wallMs(),
    );

  const useUp = (id: string, issuedAtMs: number): boolean => {
    const nowMs = clock.wallMs();
    for (const [other, atMs] of usedAtMs)
      if (nowMs - atMs > CODE_LIFETIME_MS) usedAtMs.delete(other);
    if (
      Math.abs(nowMs - issuedAtMs) > CODE_LIFETIME_MS ||
      issuedAtMs <= (usedAtMs.get(id) ?? startedAtMs)
    )
      return false;
    usedAtMs.set(id, issuedAtMs);
    return true;
  };

  return {
    offer: ({ headers, query }) => {
      // The published name outlasts any peer, and must not reveal the addresses behind it.
      const all =
        headers['x-forwarded-for'] === undefined ? dashboardPeers(store.view, mesh.members()) : [];
      const peers = all
        .filter(({ id }) => id !== mesh.self && id === (query.get('id') ?? id))
        .slice(0, PEERS_LIMIT)
        .map(({ id, name, origin }) => ({ id, name, origin }));
      return { self: mesh.self, nowMs: clock.wallMs(), peers };
    },
    redeem: async (text) => {
      const code = parseHandOverCode(text);
      if (code === undefined) throw unauthorized(UNUSABLE);
      // The login may be so new that this peer has not applied it yet.
      if (loginFor(code) === undefined) await store.barrier(CATCH_UP_TIMEOUT_MS);
      const login = loginFor(code);
      if (login === undefined) throw unauthorized(signedOut(code.name));
      const content = openHandOverCode(code, login.hash, mesh.self);
      if (content === undefined || !useUp(code.id, content.issuedAtMs))
        throw unauthorized(UNUSABLE);
      if (login.peers?.includes(mesh.self) !== true) {
        void changeRecord(store, userRecords.at(code.name), (user) =>
          ok(user && withLoginPeer(user, code.id, mesh.self)),
        );
      }
      return { user: code.name, token: content.token };
    },
  };
}
