// Asks a zone for its directory, at whichever of its addresses responds first.

import type { CurrentLogin } from '../../../actors/index.ts';
import {
  asFailure,
  type CommandFailure,
  UnreachablePeer,
  unreachablePeer,
} from '../../shell/failure.ts';
import { withApi, type Client } from '../client.ts';
import type { PeerAccess } from '../kubeconfig/kubeconfig.ts';

/** The first address has this long to itself. */
const HEAD_START_MS = 1_000;
const RESPONSE_TIMEOUT_MS = 5_000;
/** After a response of a peer without a leader, the others have this long. */
const SECOND_OPINION_MS = 1_000;

export interface ZoneVisit {
  readonly access: PeerAccess;
  /** Undefined if the peer has responded with an error. */
  readonly directory: CurrentLogin | undefined;
  readonly isRefused: boolean;
  /** Why the first address was passed over, if it has failed. */
  readonly firstFailure?: CommandFailure | undefined;
}

export type OpenPeer = (access: PeerAccess) => Client;

async function ask(client: Client, signal: AbortSignal): Promise<ZoneVisit> {
  const { api } = withApi({ ...client, json: (request) => client.json(request, signal) });
  const access = client.peer();
  try {
    const options = { isOfOwnZone: true, isQuiet: true, timeoutMs: RESPONSE_TIMEOUT_MS };
    const { status } = await api.currentLogin.get('current', options);
    return { access, directory: status, isRefused: false };
  } catch (error) {
    const { status } = asFailure(error);
    if (status === undefined) throw error;
    return { access, directory: undefined, isRefused: status.code === 401 };
  }
}

/** A peer that is cut off from its zone, or is starting, is only taken if no other responds. */
const isConclusive = ({ directory, isRefused }: ZoneVisit): boolean =>
  !isRefused && directory?.hasLeader !== false;

const noResponse = (failures: readonly CommandFailure[]): CommandFailure =>
  failures.length === 1
    ? failures[0]!
    : unreachablePeer(
        `No peer can be reached:\n${failures.map((failure) => `  ${troubleOf(failure)}`).join('\n')}\n` +
          'If the cluster has other machines now, name one with --peer HOST.',
      );

export const troubleOf = (failure: CommandFailure): string =>
  failure instanceof UnreachablePeer ? failure.trouble : failure.message;

/** Resolves with a failure if no address responds. */
export function visitZone(
  routes: readonly PeerAccess[],
  open: OpenPeer,
): Promise<ZoneVisit | CommandFailure> {
  const clients = routes.map(open);
  const { clock } = clients[0]!;
  const ended = new AbortController();
  const failures = new Map<number, CommandFailure>();
  let best: ZoneVisit | undefined;
  let started = 0;
  let settled = 0;
  return new Promise((resolve) => {
    const finish = (): void => {
      timer.cancel();
      const firstFailure = failures.get(0);
      const inOrder = routes.flatMap((_route, index) => failures.get(index) ?? []);
      resolve(best === undefined ? noResponse(inOrder) : { ...best, firstFailure });
      ended.abort();
    };
    const onVisit = (visit: ZoneVisit): void => {
      if (ended.signal.aborted) return;
      if (best === undefined || isConclusive(visit)) best = visit;
      if (isConclusive(visit)) return finish();
      timer.cancel();
      timer = clock.setTimer(SECOND_OPINION_MS, finish);
    };
    const start = (count: number): void => {
      for (; started < count; started++) {
        const index = started;
        void ask(clients[index]!, ended.signal)
          .then(onVisit, (error: unknown) => void failures.set(index, asFailure(error)))
          .then(() => {
            if (ended.signal.aborted) return;
            if (++settled === routes.length) finish();
            else start(routes.length);
          });
      }
    };
    let timer = clock.setTimer(HEAD_START_MS, () => start(routes.length));
    start(1);
  });
}
