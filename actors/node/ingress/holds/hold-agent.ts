// Carries out the requests of hold-protocol.ts on this peer.

import { unreachable, wait } from '../../../../runtime/index.ts';
import type { ServerActivity } from '../proxy-activity.ts';
import {
  POLL_TIMEOUT_MS,
  type Hold,
  type HoldRequest,
  type HoldResponse,
} from './hold-protocol.ts';
import type { HoldTable } from './hold-table.ts';
import type { LocalPods } from './local-pods.ts';
import { podResponses, type PodResponseDependencies } from './pod-responses.ts';
import { isReachable, podsByAddress } from './service-readiness.ts';
import type { CutRequests } from './cut-requests.ts';

const POLL_INTERVAL_MS = 50;

type State = HoldResponse['state'];

export interface HoldAgentDependencies extends PodResponseDependencies {
  readonly table: HoldTable;
  readonly pods: LocalPods;
  readonly cuts: CutRequests;
}

export function createHoldAgent(
  deps: HoldAgentDependencies,
): (request: HoldRequest) => Promise<HoldResponse> {
  const { table, pods, proxy, clock } = deps;

  async function untilDone(read: () => Promise<HoldResponse>): Promise<HoldResponse> {
    const endMs = clock.monotonicMs() + POLL_TIMEOUT_MS;
    for (;;) {
      const response = await read();
      if (response.state === 'done' || clock.monotonicMs() + POLL_INTERVAL_MS >= endMs)
        return response;
      await wait(clock, POLL_INTERVAL_MS);
    }
  }

  async function drainState(
    sections: readonly string[],
    isMeant: (server: ServerActivity) => boolean = () => true,
  ): Promise<HoldResponse> {
    const workers = await proxy.activity(sections);
    if (workers === undefined) return { state: 'behind' };
    const running = workers
      .flatMap(({ servers }) => servers.filter(isMeant))
      .reduce((sum, server) => sum + server.running, 0);
    return { state: running > 0 ? 'busy' : 'done', running };
  }

  async function returnState(namespace: string, { awaited, stopped }: Hold): Promise<State> {
    for (const one of awaited) if (await pods.isStarting(namespace, one, stopped)) return 'busy';
    if (!awaited.every((one) => isReachable(deps, namespace, one, stopped))) return 'behind';
    return (await proxy.flush('routing')) ? 'done' : 'behind';
  }

  return async (request) => {
    const { namespace } = request;
    switch (request.step) {
      case 'hold': {
        const sections = await table.renew(namespace, request.hold, false);
        return sections === undefined ? { state: 'behind' } : untilDone(() => drainState(sections));
      }
      case 'check':
        await table.renew(namespace, request.hold, true);
        return untilDone(async () => ({ state: await returnState(namespace, request.hold) }));
      case 'restart': {
        await table.renew(namespace, request.hold, true);
        const restarted = await pods.restart(request.hold.id, namespace, request.clients);
        return restarted === undefined ? { state: 'behind' } : { state: 'done', restarted };
      }
      case 'release':
        await table.release(namespace, request.hold, request.isBack);
        return { state: 'done' };
      case 'drain': {
        const addresses = request.services
          .flatMap((service) => [...podsByAddress(deps, namespace, service)])
          .flatMap(([address, pod]) => (pod === request.pod ? address : []));
        const sections = proxy.sectionsOf(namespace, request.services);
        return untilDone(() => drainState(sections, ({ address }) => addresses.includes(address)));
      }
      case 'pauses': {
        const all = [...table.pauses(request.withinMs), ...deps.cuts.reports(request.withinMs)];
        return {
          state: 'done',
          pauses: all.filter((one) => namespace === '' || one.namespace === namespace),
        };
      }
      case 'responses':
        return { state: 'done', responses: await podResponses(deps, request) };
      default:
        return unreachable(request);
    }
  };
}
