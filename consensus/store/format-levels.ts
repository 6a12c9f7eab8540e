// The format levels of a zone: which formats and rules all its peers support.
//
//   program of a peer   speaks up to level 2          says so to the others at each start
//   zone                level 1, a key in the log     rises to 2 with `skein upgrade finish`
//
// Nobody stores or sends what is above the zone's level, so until it rises every peer can go back to the program that
// it had before. From level 2 on, entries and snapshots name the level, and a program that does not speak it refuses to
// read on, with a sentence.
//
// To store something in a new way, add it to the newest level here, if that was not released yet. Keep reading and
// writing the old way, and write the new one where `hasLevelFeature(view, 'its-name')`.

import { SkeinError } from '../../runtime/index.ts';
import { unchangedKey } from './compares.ts';
import type { StoreView, Transaction } from './store.ts';

/** The features that each level introduces, and the commit that first wrote each. */
export const LEVELS = [
  { level: 1, commit: '947c74e', brings: {} },
  {
    level: 2,
    commit: '1aa9a8cc',
    brings: {
      'named-level':
        'Raft log entries and snapshots record the format level that their reader must support.',
      'new-duties':
        'Controllers that the first release lacks, such as the Job controller, are enabled.',
      'es256-tokens':
        'ServiceAccount tokens are signed with ES256, which standard clients can verify.',
      'kubernetes-slices': "EndpointSlices carry the name of Kubernetes' controller.",
      'new-authority': "The cluster's certificate authority can be rotated.",
      preemption: 'The scheduler may preempt pods for pods of higher priority.',
      'sealed-secrets': 'Secrets are encrypted in the Raft log, with keys that the voters hold.',
      'status-metadata': 'A write of the status may change labels and annotations.',
      zones: 'The zone may be federated with others, and share namespaces with them.',
      networks: 'The ranges of Services and pods are settings of the zone.',
      images: 'The zone has registry mirrors, and records the digests that image names resolve to.',
      alerts: 'The zone sends alerts to receivers, and records which were notified.',
      definitions: 'Users can add custom resources, webhooks, admission policies and API servers.',
    },
  },
  {
    level: 3,
    commit: '26568d6c',
    brings: {
      'eviction-policy':
        'Pods of an unreachable node are superseded first, and deleted after a delay.',
      'lease-extensions': "A second lease keeps a node's single writers running through a restart.",
      'unfenced-local-writers': 'Single writers with a local volume run without a lease.',
      'registry-sources':
        'Mirrors may have a Secret, and image tags are recorded per engine configuration.',
      'volume-schedules': 'Scheduled backups may include the data of volumes.',
      'port-order': 'The zone records the order in which ports of machines were claimed.',
      'ingress-settings':
        'The zone has settings for its ingress proxies, such as trusted load balancers.',
      'shared-addresses': 'Several Services may hold one address of the load balancer pool.',
      'namespace-reports':
        'Zones report on spread namespaces, and mirror Gateways, Endpoints and custom kinds.',
      'cluster-dns': 'The Service kube-dns exists, and the zone may add host names and forwarders.',
      'token-secrets': 'Secrets of type kubernetes.io/service-account-token get a token.',
      'zone-endpoints':
        'The zone describes its endpoints to other zones, and has aliases for theirs.',
      'zone-reports':
        'Zones report run-once workloads and disruption budgets to each other, and alert about lost zones.',
      'host-claims': 'The zone records who first claimed each Ingress host and path.',
      'duty-lease-change': 'The holder of a duty may move its lock to a longer or shorter lease.',
      'geo-volumes':
        'Volumes of the class geo-replicated exist, and replicate to a standby zone that can take over.',
      'global-dns': 'Zones publish public endpoints, and serve delegated domains as name servers.',
      'jobs-anywhere': 'The home zone may assign Jobs to other zones.',
      'events-limit':
        "Events have a tenth of the state's limit, and take no space from other objects.",
      'duty-spreading':
        'Controllers and the scheduler move away from the leader, and to new peers.',
      'virtual-ips': 'A headless Service may have a virtual IP for all ports.',
      observers: 'Beyond nine replicas, the others get committed entries from a follower.',
      'light-peers': 'A peer may hold only its slice of the state, which a full peer sends it.',
      'pod-range-growth': 'The zone adds a pod range when few ranges for nodes are left.',
      users: 'The zone has invited users and OIDC providers, and revokes tokens and certificates.',
    },
  },
  {
    level: 4,
    commit: '27f15c23',
    brings: {
      'ephemeral-machines':
        'A token may admit machines that never vote, and are removed when they are gone.',
      'zone-growth': 'The zone may offer machines that an autoscaler would create.',
      maintenance: 'The zone upgrades and reboots its own machines.',
      'change-history': 'The zone records who changed the objects of each namespace.',
      'volume-moves': 'A claim may move to another machine or class, and its pods wait meanwhile.',
      'survival-goals':
        'A namespace may name the loss that it must survive, which decides the class of new claims.',
      'partial-failover':
        'A zone may take over without the claims that it has no snapshot of, and a standby may change its node.',
      'added-roles':
        'An invited user may have several roles, and a login records who made its link.',
      'login-peers': "A browser's login records the peers at whose addresses it is stored.",
      'oidc-sign-in':
        'An OIDC provider may have a client secret, scopes and parameters, or offer no sign-in.',
      'namespace-alerts': 'A namespace may have alerting rules, receivers and silences of its own.',
      'idle-heartbeats': 'The leader of an idle zone may announce a longer heartbeat interval.',
      'joint-renewals': 'A peer may renew several leases with one message.',
    },
  },
  {
    level: 5,
    commit: 'e5420bd6',
    brings: {
      'deletion-records':
        'The zone records deletions in spread namespaces, and other zones delete only what it has recorded.',
      'maintenance-records':
        'A duty carries out drains, reboots and removals, and a ReplicaSet replaces a marked pod before it stops.',
      'block-backups':
        'Backups store volumes as changed blocks, with their images, and a move may restore a claim.',
      'late-writer-marks':
        'A pod that is older than its claim becomes a single writer when it is scheduled.',
      'floating-addresses': 'Published ports may answer at all addresses of a machine.',
    },
  },
  {
    level: 6,
    commit: '00000000',
    brings: {
      migrations:
        'Stored data is converted by migrations, and the zone records which have completed.',
      'wide-restores': 'A restore may replace claims on several machines, and more than 16.',
    },
  },
] as const;

type FeaturesOf<L> = L extends { readonly brings: infer B } ? keyof B : never;
/** A feature that only zones from some level on support. */
export type LevelFeature = FeaturesOf<(typeof LEVELS)[number]>;

/** The highest level that this program supports. */
export const NEWEST_LEVEL: number = LEVELS.at(-1)!.level;
/** The level of a zone whose log names none, and of a peer that advertises none. */
export const FIRST_LEVEL = 1;

/** The lowest level at which this program runs beside other peers. Data of a lower level is migrated before it is served. */
export const OLDEST_LEVEL = 5;

/** The refusal of a zone below the oldest level. */
export const oldLevelError = (): SkeinError =>
  new SkeinError(
    'unsupported',
    `this zone is below format level ${OLDEST_LEVEL}, as far as this peer knows. ` +
      'If the zone is running, first upgrade it with Skein 0.5.0, and run `skein upgrade finish`. ' +
      'If all its peers are stopped, or this peer was off during that finish, ' +
      'add --migrate to `skein install` or `skein up`',
    { reason: 'old-level' },
  );

export const levelKey = '/skein/zone/level';

type Records = Pick<StoreView, 'get'>;

/** The level of the zone, as far as this replica knows. It never falls. */
export function levelOf(view: Records): number {
  const kv = view.get(levelKey);
  return kv === undefined ? FIRST_LEVEL : Number(kv.value);
}

const levels = new Map<string, number>(
  LEVELS.flatMap(({ level, brings }) => Object.keys(brings).map((name) => [name, level])),
);

/** The level that introduces this feature. */
const levelWith = (novelty: LevelFeature): number => levels.get(novelty)!;

/** Whether every peer of the zone supports this feature, now and from now on. */
export const hasLevelFeature = (view: Records, novelty: LevelFeature): boolean =>
  levelOf(view) >= levelWith(novelty);

/** Raises the zone's level, unless it was changed meanwhile. */
export const raiseLevel = (view: Records, level: number): Transaction => ({
  compare: [unchangedKey(view, levelKey)],
  success: [{ type: 'put', key: levelKey, value: String(level) }],
});
