// Rebalancing as an API resource: whether it is on, what it did, and what would move now. There is one, named `zone`.

import type { Operation, Store } from '../../../consensus/index.ts';
import type { Clock } from '../../../runtime/index.ts';
import type { ExtraRequest, ExtraResource } from '../../api/extra-resources.ts';
import { inNameOf } from '../../objects/store/object-store.ts';
import { movablePods } from '../../zone/scheduling/rebalance/candidates.ts';
import type { CandidateDependencies } from '../../zone/scheduling/rebalance/candidates.ts';
import { planMoves } from '../../zone/scheduling/rebalance/plan.ts';
import {
  isRebalanced,
  pastMoves,
  REBALANCES,
  settingKey,
} from '../../zone/scheduling/rebalance/setting.ts';
import { apiVersion, refuse, reply, timeText } from '../resources/extra-replies.ts';

const NAME = 'zone';
const kind = 'Rebalance';
/** Limits the work of one response to some hundred milliseconds in a large zone. */
const LIMITS = { moves: 50, judgements: 50_000 };

export interface RebalancePorts extends CandidateDependencies {
  readonly store: Pick<Store, 'view' | 'transact'>;
  readonly clock: Clock;
}

export function rebalances(ports: RebalancePorts): ExtraResource {
  const { store, clock } = ports;
  const object = (): object => {
    const { view, pods } = movablePods(ports, clock.wallMs());
    const { moves, isWhole } = planMoves(view, pods, LIMITS);
    return {
      kind,
      apiVersion,
      metadata: { name: NAME },
      spec: { enabled: isRebalanced(store.view) },
      status: {
        planned: moves.map(({ pod, from, to, why }) => ({
          namespace: pod.metadata?.namespace,
          pod: pod.metadata?.name,
          from,
          to,
          why,
        })),
        complete: isWhole,
        done: pastMoves(store.view).map(({ atMs, kind: owner, name, ...move }) => ({
          time: timeText(atMs),
          owner: `${owner}/${name}`,
          ...move,
        })),
      },
    };
  };

  const set = async ({ behalf }: ExtraRequest, isWanted: boolean) => {
    if (isWanted !== isRebalanced(store.view)) {
      const value = JSON.stringify({ setAtMs: clock.wallMs() });
      const operation: Operation = isWanted
        ? { type: 'put', key: settingKey, value }
        : { type: 'delete', key: settingKey };
      const to = store.view.get(settingKey)?.modRevision ?? 0;
      const compare = [{ target: 'mod', key: settingKey, is: '=', to } as const];
      const written = await store.transact({ compare, success: [operation] }, inNameOf(behalf));
      if (!written.ok) return written;
      if (!written.value.succeeded) {
        return refuse('overloaded', 'the rebalancing setting was changed concurrently: try again');
      }
    }
    return reply(object());
  };

  return {
    plural: REBALANCES,
    singular: 'rebalance',
    kind,
    verbs: ['get', 'list', 'create', 'delete'],
    handler: async (request) => {
      const { verb, name, body } = request;
      if (name !== '' && name !== NAME) {
        return refuse('not-found', `the only object of this kind is named ${NAME}`);
      }
      if (verb === 'delete') return set(request, false);
      if (verb === 'create') {
        const enabled = (body['spec'] as { readonly enabled?: unknown } | undefined)?.enabled;
        if (typeof enabled === 'boolean') return set(request, enabled);
        return refuse('invalid', `spec.enabled must be true or false, not ${String(enabled)}`);
      }
      if (verb === 'get') return reply(object());
      return reply({ kind: `${kind}List`, apiVersion, metadata: {}, items: [object()] });
    },
  };
}
