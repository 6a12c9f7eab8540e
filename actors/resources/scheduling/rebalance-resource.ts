// Rebalancing as an API resource: whether it is on, what it did, and what would move now. There is one, named `zone`.

import { writeRecords } from '../zone-settings.ts';
import type { Store } from '../../../consensus/index.ts';
import type { Clock } from '../../../runtime/index.ts';
import type { ExtraRequest, ExtraResource } from '../../api/extra-resources.ts';
import { movablePods } from '../../zone/scheduling/rebalance/candidates.ts';
import type { CandidateDependencies } from '../../zone/scheduling/rebalance/candidates.ts';
import { planMoves } from '../../zone/scheduling/rebalance/plan.ts';
import {
  isRebalanced,
  pastMoves,
  REBALANCES,
  settingKey,
} from '../../zone/scheduling/rebalance/setting.ts';
import { apiVersion, refuse, reply, timeText, type BuiltBy } from '../extra-replies.ts';

const NAME = 'zone';
const kind = 'Rebalance';
/** Limits the work of one response to some hundred milliseconds in a large zone. */
const LIMITS = { moves: 50, judgements: 50_000 };

export interface RebalanceResourceDependencies extends CandidateDependencies {
  readonly store: Pick<Store, 'view' | 'transact'>;
  readonly clock: Clock;
}

function rebalanceObject(ports: RebalanceResourceDependencies) {
  const { store, clock } = ports;
  const { view, pods } = movablePods(ports, clock.wallMs());
  const { moves, isWhole } = planMoves(view, pods, LIMITS);
  return {
    kind,
    apiVersion,
    metadata: { name: NAME },
    spec: { enabled: isRebalanced(store.view) },
    status: {
      planned: moves.map(({ pod, from, to, why }) => ({
        namespace: pod.metadata.namespace,
        pod: pod.metadata.name,
        from,
        to,
        why,
      })),
      /** False if there may be more moves than are listed. */
      complete: isWhole,
      done: pastMoves(store.view).map(({ atMs, kind: owner, name, ...move }) => ({
        time: timeText(atMs),
        owner: `${owner}/${name}`,
        ...move,
      })),
    },
  };
}

export type RebalanceObject = BuiltBy<typeof rebalanceObject>;

export function rebalances(ports: RebalanceResourceDependencies): ExtraResource {
  const { store, clock } = ports;
  const object = (): object => rebalanceObject(ports);
  const set = async ({ behalf }: ExtraRequest, isWanted: boolean) => {
    if (isWanted !== isRebalanced(store.view)) {
      const value = JSON.stringify({ setAtMs: clock.wallMs() });
      const operation = isWanted
        ? ({ type: 'put', key: settingKey, value } as const)
        : ({ type: 'delete', key: settingKey } as const);
      const written = await writeRecords(store, [operation], behalf, 'the rebalancing setting');
      if (!written.ok) return written;
    }
    return reply(object());
  };

  return {
    plural: REBALANCES,
    singular: 'rebalance',
    kind,
    description:
      'Whether pods are moved to better nodes (`spec.enabled`); one object, named `zone`. The ' +
      'status lists planned and past moves.',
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
