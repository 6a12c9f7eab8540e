// Forwards DNS queries for names outside the cluster to the machine's upstream servers.
//
//   the first server --no answer for a moment--> the next one as well --> ... --> the first one again
//
// The first answer with records is used at once. A negative answer is used only when no earlier server is still being
// waited for, since later servers may not know the names of this network.

import type { Clock, Random } from '../../../../runtime/index.ts';
import { hasAnswers, isReplyTo, RCODE, rcodeOf } from './dns-message.ts';
import type { DnsQueryHandler, DnsSockets } from './dns-sockets.ts';
import { createFairSlots } from './fair-slots.ts';
import { createServerHealth } from './server-health.ts';

/** The limit on concurrent queries, shared among clients; further queries get an error immediately. */
const IN_FLIGHT_LIMIT = 500;
/** The maximum number of upstream servers, the same as in other resolvers. */
const SERVERS_LIMIT = 3;
/** A single server is asked more than once, since datagrams get lost. */
const MIN_ATTEMPTS = 3;

/** After this time without an answer the next server is asked, too. */
const NEXT_SERVER_DELAY_MS = 400;
/** After this time a server counts as unresponsive. */
const SERVER_TIMEOUT_MS = 1_500;
/** Clients retry after 5 s, and should have been told by then that no server answers. */
const QUERY_TIMEOUT_MS = 4_000;

/** After these response codes, the next server is queried. */
const RETRYABLE_RCODES: ReadonlySet<number> = new Set([RCODE.failed, RCODE.unknown, RCODE.refused]);
const isRetryableReply = (reply: Buffer): boolean => RETRYABLE_RCODES.has(rcodeOf(reply));

export interface ForwarderOptions {
  readonly exchange: DnsSockets['exchange'];
  /** The machine's present resolvers. */
  readonly servers: () => readonly string[];
  readonly clock: Clock;
  readonly random: Random;
}

interface Attempt {
  readonly server: string;
  /** `silent`: the server may still answer, but is no longer waited for. */
  state: 'planned' | 'asked' | 'silent' | 'over';
  reply: Buffer | undefined;
}

/** The reply to send now, given the state of all attempts; undefined while an attempt must still be waited for. */
function chooseReply(tries: readonly Attempt[]): Buffer | undefined {
  const isWaitedFor = ({ state }: Attempt): boolean => state === 'planned' || state === 'asked';
  const answered = tries.find(({ server, reply }, index) => {
    if (reply === undefined || isRetryableReply(reply)) return false;
    const before = tries.slice(0, index).filter((one) => one.server !== server);
    return hasAnswers(reply) || !before.some(isWaitedFor);
  });
  if (answered !== undefined || tries.some(isWaitedFor)) return answered?.reply;
  return tries.findLast(({ reply }) => reply !== undefined)?.reply;
}

/** Forwarders that share these slots share the limit on concurrent queries. */
export const createForwardingSlots = (): ReturnType<typeof createFairSlots> =>
  createFairSlots(IN_FLIGHT_LIMIT);

/** Undefined when no server answered. */
export function createDnsForwarder(
  options: ForwarderOptions,
  slots = createForwardingSlots(),
): DnsQueryHandler {
  const { exchange, servers, clock, random } = options;
  const health = createServerHealth();

  /** Calls `onReply` when the server has answered, failed or timed out. */
  const send = (one: Attempt, query: Buffer, isDatagram: boolean, onReply: () => void): void => {
    const { server } = one;
    one.state = 'asked';
    const timeout = clock.setTimer(SERVER_TIMEOUT_MS, () => {
      one.state = 'silent';
      health.note(server, true, clock.monotonicMs());
      onReply();
    });
    // Uses a new random id, which an attacker cannot know.
    const own = Buffer.from(query);
    own.writeUInt16BE(random.integer(2 ** 16), 0);
    const end = (reply: Buffer | undefined): void => {
      timeout.cancel();
      one.state = 'over';
      health.note(server, reply === undefined, clock.monotonicMs());
      if (reply !== undefined) {
        one.reply = Buffer.from(reply);
        one.reply.writeUInt16BE(query.readUInt16BE(0), 0);
      }
      onReply();
    };
    exchange(server, own, isDatagram, (bytes) => isReplyTo(own, bytes)).then(end, () =>
      end(undefined),
    );
  };

  const ask = (query: Buffer, isDatagram: boolean): Promise<Buffer | undefined> =>
    new Promise((resolve) => {
      const order = health.sorted(servers().slice(0, SERVERS_LIMIT));
      if (order.length === 0) return resolve(undefined);
      const tries = Array.from(
        { length: Math.max(order.length, MIN_ATTEMPTS) },
        (_, index): Attempt => ({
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
      const deadline = clock.setTimer(isHopeless ? SERVER_TIMEOUT_MS : QUERY_TIMEOUT_MS, () =>
        finish(undefined),
      );
      const start = (one: Attempt | undefined): void => {
        if (one === undefined || isDone) return;
        const next = (): void => start(tries.find(({ state }) => state === 'planned'));
        const later = clock.setTimer(NEXT_SERVER_DELAY_MS, next);
        send(one, query, isDatagram, () => {
          if (isDone) return;
          if (one.state === 'over') {
            // The same server would give the same answer again.
            const same = tries.filter(
              ({ server, state }) => server === one.server && state === 'planned',
            );
            for (const each of same) each.state = 'over';
          }
          const reply = chooseReply(tries);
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

  return async (query, isDatagram, client) => {
    const leave = slots.take(client);
    if (leave === undefined) return undefined;
    try {
      return await ask(query, isDatagram);
    } finally {
      leave();
    }
  };
}
