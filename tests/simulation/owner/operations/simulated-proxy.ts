// The ingress proxy of a simulated machine. It forwards nothing, but knows when HAProxy would hold a request.

import type { HttpProxy } from '../../../../actors/node/ingress/http-proxy.ts';
import { ok, type Clock } from '../../../../runtime/index.ts';

export interface SimulatedProxy {
  /** The port for one run of the peer. Like HAProxy, the proxy outlives it. */
  readonly open: (clock: Clock) => HttpProxy;
  readonly isServing: () => boolean;
  /** Whether a new request would wait now. */
  readonly isHolding: () => boolean;
  /** The requests in progress, for which a drain waits. */
  running: number;
  readonly loseState: () => void;
}

/** `nowMs` is the true time. */
export function createSimulatedProxy(nowMs: () => number): SimulatedProxy {
  let heldUntilMs: number | undefined;
  let isServing = false;
  const proxy: SimulatedProxy = {
    running: 0,
    isServing: () => isServing,
    isHolding: () => heldUntilMs !== undefined && nowMs() < heldUntilMs,
    loseState: () => {
      isServing = false;
      heldUntilMs = undefined;
    },
    open: (clock) => ({
      serve: async ({ maps: { holds = {} } }) => {
        const deadlines = Object.values(holds).map((entry) => Number(entry.split('/')[2]));
        isServing = true;
        heldUntilMs =
          deadlines.length === 0 ? undefined : nowMs() + Math.max(...deadlines) - clock.wallMs();
        return ok(undefined);
      },
      activity: async (sections) => {
        const idle = {
          slot: 's1',
          address: '',
          isInUse: true,
          streams: 0,
          sent: 0,
          answered: 0,
          responses: 0,
          failures: 0,
        };
        const servers = sections.map((section) => ({ ...idle, section, running: proxy.running }));
        return [{ pid: 1, servers, failures: new Map(), pauses: new Map() }];
      },
      onEnd: () => () => undefined,
      end: async () => ok(proxy.loseState()),
    }),
  };
  return proxy;
}
