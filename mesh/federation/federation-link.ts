// The heartbeat protocol of a federation link: each second, both sides send a heartbeat with any status updates.
//
//   heartbeat --> | <-- heartbeat      each echoes the last timestamp received, so both sides know the round trip
//   nothing for 6 s: the link is dead, whatever TCP believes

import { z } from 'zod';
import type { Clock, Logger, Timer } from '../../runtime/index.ts';
import type { RemoteLink, ObservedAddress } from './remote-transport.ts';
import { openMessageStream, type MessageStream } from './message-stream.ts';
import { REPORTS_LIMIT, zoneReportSchema } from './status-values.ts';
import type { ZoneStatusReport } from './federation.ts';

const HEARTBEAT_INTERVAL_MS = 1_000;
const LINK_TIMEOUT_MS = 6_000;

interface Heartbeat {
  readonly sentMs: number;
  /** The last timestamp that the other side sent, and how long this side held it before echoing it. */
  readonly echo?: { readonly sentMs: number; readonly heldMs: number } | undefined;
  /** How long ago the sender last received a heartbeat directly from each other zone. */
  readonly ages: Readonly<Record<string, number>>;
  /**
   * The status of the sender's zone, then of the zones that it can reach; only statuses that changed since the last
   * heartbeat.
   */
  readonly news: readonly ZoneStatusReport[];
  /** In the first heartbeat: the address at which the sender sees the receiver. */
  readonly observed?: ObservedAddress | undefined;
}

const heartbeatSchema = z.object({
  sentMs: z.number(),
  echo: z.object({ sentMs: z.number(), heldMs: z.number().nonnegative() }).optional(),
  ages: z.record(z.string().max(253), z.number().nonnegative()),
  news: z.array(zoneReportSchema).max(REPORTS_LIMIT),
  observed: z
    .object({
      host: z.string().regex(/^[\w.:-]{1,253}$/),
      port: z.number().int().min(1).max(65_535).optional(),
    })
    .optional()
    .catch(undefined),
}) satisfies z.ZodType<Heartbeat>;

export interface FederationLinkOptions {
  readonly link: RemoteLink;
  readonly clock: Clock;
  readonly log: Logger;
  readonly ages: () => Record<string, number>;
  /** All zone statuses that this peer may pass on, its own zone's first. */
  readonly reports: () => readonly ZoneStatusReport[];
  /** A refused zone gets no echo, so that its `skein zones join` fails for want of a round trip. */
  readonly isRefused: () => boolean;
  readonly onHeartbeat: (heartbeat: Pick<Heartbeat, 'ages' | 'news'>) => void;
}

export interface FederationLink {
  readonly link: RemoteLink;
  /** Undefined until both sides have sent a heartbeat. */
  readonly roundTripMs: () => number | undefined;
  /** This peer's address as the other side sees it. Behind NAT it differs from the local address. */
  readonly observed: () => ObservedAddress | undefined;
  /** Receives heartbeats over a stream that the other side has opened. */
  readonly listen: (connection: MessageStream) => void;
  readonly stop: () => void;
}

export function createFederationLink(options: FederationLinkOptions): FederationLink {
  const { link, clock, log } = options;
  /** The statuses already sent to the other side, as text. */
  const sent = new Map<string, string>();
  let roundTripMs: number | undefined;
  let last: { readonly sentMs: number; readonly atMs: number } | undefined;
  let observed: ObservedAddress | undefined;
  let unsent = link.remote;
  let aliveMs = clock.monotonicMs();
  let timer: Timer | undefined;
  let isStopped = false;
  /** True until the stream has accepted the last heartbeat; no further heartbeats are queued meanwhile. */
  let isSaying = false;

  const nextHeartbeat = (nowMs: number): Heartbeat => {
    const updates = options.reports().filter((one) => sent.get(one.zone) !== JSON.stringify(one));
    for (const one of updates) sent.set(one.zone, JSON.stringify(one));
    const echo = last && !options.isRefused() && { sentMs: last.sentMs, heldMs: nowMs - last.atMs };
    const first = unsent && { observed: unsent };
    unsent = undefined;
    return { sentMs: nowMs, ...(echo && { echo }), ...first, ages: options.ages(), news: updates };
  };

  const sendHeartbeats = (connection: MessageStream): void => {
    if (isStopped) return;
    const nowMs = clock.monotonicMs();
    if (nowMs - aliveMs > LINK_TIMEOUT_MS) {
      log.info('closing a federation link after a heartbeat timeout', {
        zone: link.zone,
        peer: link.peer,
      });
      link.close();
      return;
    }
    if (!isSaying) {
      isSaying = true;
      connection
        .send(nextHeartbeat(nowMs))
        .catch(() => undefined)
        .finally(() => (isSaying = false));
    }
    timer = clock.setTimer(HEARTBEAT_INTERVAL_MS, () => sendHeartbeats(connection));
  };

  const begin = async (): Promise<void> => {
    const opened = await link.open('news', {});
    if (opened.ok) sendHeartbeats(openMessageStream(opened.value));
    else link.close();
  };
  void begin();

  return {
    link,
    roundTripMs: () => roundTripMs,
    observed: () => observed,
    listen: (connection) => {
      const receiveHeartbeats = async (): Promise<void> => {
        for await (const heartbeat of connection.receive(heartbeatSchema)) {
          if (isStopped) return;
          aliveMs = clock.monotonicMs();
          last = { sentMs: heartbeat.sentMs, atMs: aliveMs };
          observed ??= heartbeat.observed;
          if (heartbeat.echo !== undefined) {
            roundTripMs = Math.max(0, aliveMs - heartbeat.echo.sentMs - heartbeat.echo.heldMs);
          }
          options.onHeartbeat(heartbeat);
        }
      };
      receiveHeartbeats().catch((error: unknown) => {
        log.debug('a federation link failed', { zone: link.zone, why: String(error) });
        link.close();
      });
    },
    stop: () => {
      isStopped = true;
      timer?.cancel();
    },
  };
}
