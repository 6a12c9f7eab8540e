// Forwards DNS queries for names outside the cluster to the machine's upstream servers.
//
//   the first server --no answer for a moment--> the next one as well --> ... --> the first one again
//
// The first answer with records is used at once. A negative answer is used only when no earlier server is still being
// waited for, since later servers may not know the names of this network.

import type { Clock, Random } from '../../../../runtime/index.ts';
import { hasAnswers, isReplyTo, RCODE, rcodeOf } from './dns-message.ts';
import type { AnswerQuestion, DnsSockets } from './dns-sockets.ts';
import { createFairPlaces } from './fair-slots.ts';
import { createServerHealth } from './server-health.ts';

/** The limit on concurrent queries, shared among clients; further queries get an error immediately. */
const UNDER_WAY_LIMIT = 500;
/** The same number as other resolvers use. */
const SERVERS_LIMIT = 3;
/** A single server is asked more than once, since datagrams get lost. */
const TRIES_LEAST = 3;

/** After this time without an answer the next server is asked, too. */
const NEXT_MS = 400;
/** After this time a server counts as unresponsive. */
const PATIENCE_MS = 1_500;
/** Clients retry after 5 s, and should have been told by then that no server answers. */
const DEADLINE_MS = 4_000;

/** After these response codes, the next server is queried. */
const SHRUGS: ReadonlySet<number> = new Set([RCODE.failed, RCODE.unknown, RCODE.refused]);
const isShrug = (reply: Buffer): boolean => SHRUGS.has(rcodeOf(reply));

export interface ForwarderOptions {
  readonly exchange: DnsSockets['exchange'];
  /** The machine's present resolvers. */
  readonly servers: () => readonly string[];
  readonly clock: Clock;
  readonly random: Random;
}

interface Try {
  readonly server: string;
  /** `silent`: it may still answer, but is not waited for. */
  state: 'planned' | 'asked' | 'silent' | 'over';
  reply: Buffer | undefined;
}

/** The reply to send now, given the state of all attempts; undefined while an attempt must still be waited for. */
function verdictOf(tries: readonly Try[]): Buffer | undefined {
  const isWaitedFor = ({ state }: Try): boolean => state === 'planned' || state === 'asked';
  const said = tries.find(({ server, reply }, index) => {
    if (reply === undefined || isShrug(reply)) return false;
    const before = tries.slice(0, index).filter((one) => one.server !== server);
    return hasAnswers(reply) || !before.some(isWaitedFor);
  });
  if (said !== undefined || tries.some(isWaitedFor)) return said?.reply;
  return tries.findLast(({ reply }) => reply !== undefined)?.reply;
}

/** Undefined when no server answered. */
export function createNameForwarder(options: ForwarderOptions): AnswerQuestion {
  const { exchange, servers, clock, random } = options;
  const health = createServerHealth();
  const places = createFairPlaces(UNDER_WAY_LIMIT);

  /** Calls `heard` when the server has answered, failed or timed out. */
  const send = (one: Try, question: Buffer, isDatagram: boolean, heard: () => void): void => {
    const { server } = one;
    one.state = 'asked';
    const patience = clock.setTimer(PATIENCE_MS, () => {
      one.state = 'silent';
      health.note(server, true, clock.monotonicMs());
      heard();
    });
    // Uses a new random id, which an attacker cannot know.
    const own = Buffer.from(question);
    own.writeUInt16BE(random.integer(2 ** 16), 0);
    const end = (reply: Buffer | undefined): void => {
      patience.cancel();
      one.state = 'over';
      health.note(server, reply === undefined, clock.monotonicMs());
      if (reply !== undefined) {
        one.reply = Buffer.from(reply);
        one.reply.writeUInt16BE(question.readUInt16BE(0), 0);
      }
      heard();
    };
    exchange(server, own, isDatagram, (bytes) => isReplyTo(own, bytes)).then(end, () =>
      end(undefined),
    );
  };

  const ask = (question: Buffer, isDatagram: boolean): Promise<Buffer | undefined> =>
    new Promise((resolve) => {
      const order = health.sorted(servers().slice(0, SERVERS_LIMIT));
      if (order.length === 0) return resolve(undefined);
      const tries = Array.from(
        { length: Math.max(order.length, TRIES_LEAST) },
        (_, index): Try => ({
          server: order[index % order.length]!,
          state: 'planned',
          reply: undefined,
        }),
      );
      let isDone = false;
      const finish = (reply: Buffer | undefined): void => {
        isDone = true;
        deadline.cancel();
        resolve(reply);
      };
      const isHopeless = order.every(health.isSilent);
      const deadline = clock.setTimer(isHopeless ? PATIENCE_MS : DEADLINE_MS, () =>
        finish(undefined),
      );
      const start = (one: Try | undefined): void => {
        if (one === undefined || isDone) return;
        const next = (): void => start(tries.find(({ state }) => state === 'planned'));
        const later = clock.setTimer(NEXT_MS, next);
        send(one, question, isDatagram, () => {
          if (isDone) return;
          if (one.state === 'over') {
            // The same server would give the same answer again.
            const same = tries.filter(
              ({ server, state }) => server === one.server && state === 'planned',
            );
            for (const each of same) each.state = 'over';
          }
          const reply = verdictOf(tries);
          if (reply !== undefined || tries.every(({ state }) => state === 'over')) finish(reply);
          else if (one.state === 'over') {
            later.cancel();
            next();
          }
        });
      };
      start(tries[0]);
      const due = health.due(order, clock.monotonicMs());
      start(tries.find(({ server, state }) => server === due && state === 'planned'));
    });

  return async (question, isDatagram, client) => {
    const leave = places.take(client);
    if (leave === undefined) return undefined;
    try {
      return await ask(question, isDatagram);
    } finally {
      leave();
    }
  };
}
