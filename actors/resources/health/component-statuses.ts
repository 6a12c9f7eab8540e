// `kubectl get componentstatuses`: the health of the Raft log and of two duties, under the names of Kubernetes' components.

import type { Store } from '../../../consensus/index.ts';
import type { ExtraResource } from '../../api/extra-resources.ts';
import { dutyKey } from '../../zone/duties/duty.ts';
import { refuse, reply } from '../extra-replies.ts';

type Records = Pick<Store, 'view' | 'status'>;

interface Condition {
  readonly type: 'Healthy';
  readonly status: 'True' | 'False';
  readonly message?: string;
  readonly error?: string;
}

/** The duty that stands for each component. The controller of ServiceAccounts runs in every zone that has controllers. */
const DUTIES: Readonly<Record<string, string | undefined>> = {
  'controller-manager': 'service-account',
  'etcd-0': undefined,
  scheduler: 'scheduler',
};

function conditionOf(store: Records, duty: string | undefined): Condition {
  const type = 'Healthy';
  if (store.status().leader === undefined) {
    return { type, status: 'False', error: 'the zone has no leader' };
  }
  if (duty !== undefined && store.view.get(dutyKey(duty)) === undefined) {
    return { type, status: 'False', error: `no peer holds the duty ${duty}` };
  }
  return { type, status: 'True', message: 'ok' };
}

const conditionIn = ({ conditions }: Readonly<Record<string, unknown>>): Condition =>
  (conditions as readonly Condition[])[0]!;

export function componentStatuses(store: Records): ExtraResource {
  const statusOf = (name: string): object => ({
    kind: 'ComponentStatus',
    apiVersion: 'v1',
    metadata: { name },
    conditions: [conditionOf(store, DUTIES[name])],
  });
  return {
    group: '',
    version: 'v1',
    plural: 'componentstatuses',
    singular: 'componentstatus',
    kind: 'ComponentStatus',
    shortNames: ['cs'],
    verbs: ['get', 'list'],
    columns: [
      { name: 'Name', type: 'string', cell: ({ metadata }) => (metadata as { name: string }).name },
      {
        name: 'Status',
        type: 'string',
        cell: (object) => (conditionIn(object).status === 'True' ? 'Healthy' : 'Unhealthy'),
      },
      { name: 'Message', type: 'string', cell: (object) => conditionIn(object).message ?? '' },
      { name: 'Error', type: 'string', cell: (object) => conditionIn(object).error ?? '' },
    ],
    handler: ({ name }) => {
      if (Object.hasOwn(DUTIES, name)) return reply(statusOf(name));
      if (name !== '') return refuse('not-found', `componentstatuses "${name}" not found`);
      const items = Object.keys(DUTIES).map(statusOf);
      return reply({ kind: 'ComponentStatusList', apiVersion: 'v1', metadata: {}, items });
    },
  };
}
