// Makes repeated requests take effect at most once: keeps the answers that a client may still ask for again.
//
// A session numbers its requests from 1, and each request names the lowest one that still lacks an answer. Answers
// below that are dropped, and only those that may be asked for again remain (Raft thesis, section 6.3). All of this
// follows from the log alone, so every replica drops the same answers.

import { SkeinError } from '../../runtime/index.ts';

/** The most sessions kept; the one unused for longest is dropped first. */
export const maxSessions = 4_096;
/** The most requests that a session may have open. */
export const maxOpenRequests = 4_096;

export interface RequestId {
  /** The session's id: random, positive, below 2^53, and new for each start of a client. */
  readonly session: number;
  /** The number of the request within the session: 1, 2, 3, ... */
  readonly sequence: number;
  /** The lowest sequence whose answer the session has not received; at most `sequence` itself. */
  readonly lowest: number;
}

interface Session<A> {
  lowest: number;
  readonly answers: Map<number, A>;
}

/** The form of a session in a snapshot. */
export type SessionRow<A> = readonly [
  session: number,
  lowest: number,
  answers: readonly (readonly [sequence: number, answer: A])[],
];

export interface RequestTable<A> {
  /**
   * The stored answer if the request was applied before; undefined if the request is new; an error if that cannot be
   * determined, or the request must not be applied.
   */
  readonly recall: (request: RequestId) => { readonly answer: A } | SkeinError | undefined;
  readonly remember: (request: RequestId, answer: A) => void;
  /** Records a request that may be applied again: its session is known from now on, but its answer is not kept. */
  readonly touch: (request: RequestId) => void;
  /** All sessions, in the order in which they would be evicted. */
  readonly rows: () => readonly SessionRow<A>[];
  readonly restore: (row: SessionRow<A>) => void;
}

export function createRequestTable<A>(): RequestTable<A> {
  // The map's order is that of the last use: a used session moves to the end.
  const sessions = new Map<number, Session<A>>();
  let newest: number | undefined;

  const recall: RequestTable<A>['recall'] = (request) => {
    const session = sessions.get(request.session);
    if (session === undefined) {
      return request.lowest === 1 ? undefined : forgotten(request, 'its session has expired');
    }
    const answer = session.answers.get(request.sequence);
    if (answer !== undefined) return { answer };
    if (request.sequence < session.lowest) return forgotten(request, 'it was already answered');
    if (request.sequence - session.lowest >= maxOpenRequests) return tooManyOpen(request);
    return undefined;
  };

  const touchSession = (request: RequestId): Session<A> => {
    const session = sessions.get(request.session) ?? { lowest: 1, answers: new Map<number, A>() };
    while (session.lowest < request.lowest) {
      session.answers.delete(session.lowest);
      session.lowest += 1;
    }
    // Most requests come from the session that was used last, which is at the end already.
    if (request.session === newest) return session;
    newest = request.session;
    sessions.delete(request.session);
    sessions.set(request.session, session);
    if (sessions.size > maxSessions) {
      const [oldest] = sessions.keys();
      sessions.delete(oldest!);
    }
    return session;
  };

  return {
    recall,
    remember: (request, answer) => void touchSession(request).answers.set(request.sequence, answer),
    touch: (request) => void touchSession(request),
    rows: () =>
      [...sessions].map(([id, session]) => [id, session.lowest, [...session.answers]] as const),
    restore: ([id, lowest, answers]) => {
      sessions.set(id, { lowest, answers: new Map(answers) });
      newest = id;
    },
  };
}

function forgotten(request: RequestId, why: string): SkeinError {
  return new SkeinError(
    'conflict',
    `request ${request.sequence} of session ${request.session} cannot be repeated, ${why}: read the current state to see its effect`,
    { session: request.session, sequence: request.sequence },
  );
}

function tooManyOpen(request: RequestId): SkeinError {
  return new SkeinError(
    'overloaded',
    `session ${request.session} has more than ${maxOpenRequests} requests in flight: wait for their results`,
    { session: request.session, limit: maxOpenRequests },
  );
}

/** The client's side of its session: numbers requests and knows which answers are still missing. */
export interface RequestSession {
  readonly begin: () => RequestId;
  /** The same request for a repetition, with an updated `lowest`. */
  readonly again: (request: RequestId) => RequestId;
  /**
   * Closes a request: either its answer was applied, or (`isApplied` false) it will not be retried, although it may
   * still be applied.
   */
  readonly finish: (request: RequestId, isApplied: boolean) => void;
  readonly open: () => number;
}

export function createRequestSession(session: number): RequestSession {
  // The open requests, in order, since they are added in order.
  const open = new Set<number>();
  let next = 1;
  // Until the first answer, the state machine does not know the session, and would mistake a first sequence above 1 for
  // an evicted session.
  let isKnown = false;
  const lowest = () => (isKnown ? (open.values().next().value ?? next) : 1);
  return {
    begin: () => {
      const sequence = next++;
      open.add(sequence);
      return { session, sequence, lowest: lowest() };
    },
    again: (request) => ({ ...request, lowest: lowest() }),
    finish: (request, isApplied) => {
      isKnown ||= isApplied;
      open.delete(request.sequence);
    },
    open: () => open.size,
  };
}
