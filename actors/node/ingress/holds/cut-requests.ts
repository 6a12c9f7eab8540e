// Remembers the requests that were still running when this peer let their pod stop.

import type { Clock } from '../../../../runtime/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { COMPOSE_SERVICE_LABEL } from '../../../kinds/pod/compose-pod.ts';
import type { PauseReport } from './hold-protocol.ts';

const STOPS_LIMIT = 1_000;

const NO_PAUSE = {
  isOpen: false,
  backends: [],
  waited: 0,
  longestWaitMs: 0,
  failed: 0,
  unanswered: 0,
  hasExpired: false,
} as const;

export interface CutRequests {
  readonly add: (pod: Stored<'Pod'>, requests: number) => void;
  readonly reports: (withinMs: number) => readonly PauseReport[];
}

export function createCutRequests(clock: Clock): CutRequests {
  const stops: { readonly atMs: number; readonly report: PauseReport }[] = [];
  return {
    add: ({ metadata: { namespace, name, labels } }, requests) => {
      const cut = { stopped: labels?.[COMPOSE_SERVICE_LABEL] ?? name, requests };
      stops.push({ atMs: clock.monotonicMs(), report: { ...NO_PAUSE, namespace, cut } });
      if (stops.length > STOPS_LIMIT) stops.shift();
    },
    reports: (withinMs) =>
      stops
        .filter(({ atMs }) => clock.monotonicMs() - atMs <= withinMs)
        .map(({ report }) => report),
  };
}
