// The metrics of a peer's Raft replica, its mesh and its pods. Pure.

import type { StoreStatus } from '../../../../../consensus/index.ts';
import type { Member } from '../../../../../mesh/index.ts';
import type { ObjectView } from '../../../../objects/objects.ts';
import { single, type MetricFamily } from './metric-family.ts';

const MEMBER_STATES = ['alive', 'suspect', 'dead', 'left'] as const;
const PHASES = ['Pending', 'Running', 'Succeeded', 'Failed', 'Unknown'] as const;

/** One sample per value, even with count 0, since a missing series carries no information. */
function tally(
  label: string,
  labelValues: readonly string[],
  found: readonly string[],
): MetricFamily['samples'] {
  const counts = new Map(labelValues.map((labelValue) => [labelValue, 0]));
  for (const labelValue of found) counts.set(labelValue, (counts.get(labelValue) ?? 0) + 1);
  return [...counts].map(([labelValue, value]) => ({ labels: { [label]: labelValue }, value }));
}

const flag = (isSo: boolean): number => (isSo ? 1 : 0);

/** The metrics of this peer's Raft replica. */
export function replicaMetrics(self: string, status: StoreStatus): readonly MetricFamily[] {
  const { leader, voters, learners, staleMs } = status;
  const gauge = (name: string, help: string, value: number): MetricFamily =>
    single('gauge', `skein_raft_${name}`, help, value);
  return [
    gauge('has_leader', 'Whether this replica knows a leader.', flag(leader !== undefined)),
    gauge('is_leader', 'Whether this replica leads the zone.', flag(leader === self)),
    gauge('term', 'Term of this replica.', status.term),
    gauge(
      'applied_index',
      'Last Raft log entry that is committed and applied on this replica.',
      status.appliedIndex,
    ),
    gauge('revision', 'Newest resourceVersion that is readable here.', status.revision),
    gauge(
      'stale_seconds',
      'Time since this replica last had confirmed contact with a quorum.',
      staleMs / 1_000,
    ),
    gauge('full_disks', 'Replicas known to have a full disk.', status.fullDisks?.length ?? 0),
    gauge(
      'lag_seconds',
      'Length of recurring stalls that timeouts and duty leases allow for.',
      (status.lagMs ?? 0) / 1_000,
    ),
    gauge(
      'hanging_write_seconds',
      'Age of a write to the Raft log that has not completed; 0 below one second.',
      (status.slowDisk?.hangingMs ?? 0) / 1_000,
    ),
    single(
      'counter',
      'skein_raft_slow_writes_total',
      'Writes to the Raft log that took a second or more.',
      status.slowDisk?.total ?? 0,
    ),
    {
      name: 'skein_raft_replicas',
      help: 'Replicas of the zone.',
      type: 'gauge',
      samples: [
        { labels: { role: 'voter' }, value: voters.length },
        { labels: { role: 'learner' }, value: learners.length },
      ],
    },
  ];
}

export const memberMetrics = (members: readonly Member[]): readonly MetricFamily[] => [
  {
    name: 'skein_members',
    help: 'Peers of the cluster, as this one sees them.',
    type: 'gauge',
    samples: tally(
      'status',
      MEMBER_STATES,
      members.map(({ status }) => status),
    ),
  },
];

/** Counts only pods on this peer, so that sums over all peers are correct. */
export const podMetrics = (
  node: string,
  view: Pick<ObjectView, 'podsOnNode'>,
): readonly MetricFamily[] => [
  {
    name: 'skein_pods',
    help: 'Pods bound to this peer.',
    type: 'gauge',
    samples: tally(
      'phase',
      PHASES,
      view.podsOnNode(node).map(({ status }) => status?.phase ?? 'Pending'),
    ),
  },
];

/** The counters of the API server. */
export interface RequestCounters {
  readonly watches: number;
  readonly seated: number;
  readonly waiting: number;
  readonly levels: Iterable<{ readonly name: string; readonly seats: number }>;
}

export const counterMetrics = (counters: RequestCounters): readonly MetricFamily[] => [
  {
    name: 'apiserver_longrunning_requests',
    help: 'Open watches.',
    type: 'gauge',
    samples: [{ labels: { verb: 'WATCH' }, value: counters.watches }],
  },
  single(
    'gauge',
    'apiserver_flowcontrol_current_executing_seats',
    'Seats held by executing requests; an expensive request holds several.',
    counters.seated,
  ),
  single(
    'gauge',
    'apiserver_flowcontrol_current_inqueue_requests',
    'Requests waiting in a queue.',
    counters.waiting,
  ),
  {
    name: 'apiserver_flowcontrol_nominal_limit_seats',
    help: 'Seats of a priority level, without those that it borrows.',
    type: 'gauge',
    samples: Array.from(counters.levels, ({ name, seats }) => ({
      labels: { priority_level: name },
      value: seats,
    })),
  },
];
