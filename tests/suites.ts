// The test suites: which file belongs to `npm test`, `npm run test:system` and `npm run test:long`.

import { readdirSync } from 'node:fs';

export interface Part {
  readonly suite: 'default' | 'system' | 'long';
  readonly name: string;
  /** The parts of a suite run one after the other, unless this is set. */
  readonly runsBesidePrevious?: true;
  /** Its tests run in virtual time and at a low priority, on the CPU that the previous part leaves. */
  readonly isBackground?: true;
  /** How many mocha processes run at once. */
  readonly jobs: number;
  /**
   * Paths below tests/ without `.test.ts`, the slowest first. `*` matches any characters, slashes too. The files of one
   * entry share a process, because loading the source takes seconds.
   */
  readonly patterns: readonly (string | readonly string[])[];
}

/**
 * A file belongs to the most specific pattern that matches it: `*.long`, or else the one with the longest fixed text. The
 * pattern `*` matches every file.
 */
export const PARTS: readonly Part[] = [
  {
    suite: 'long',
    name: 'scenarios',
    jobs: 1,
    patterns: [
      '*.long',
      // Each of these features has another system test.
      'acceptance/addresses',
      'acceptance/diagnosis',
      'acceptance/install',
      'acceptance/safety',
      'acceptance/zones',
      'cli/dashboard/application-page',
      'cli/dashboard/resource-pages',
      'e2e/geo-volumes',
      'e2e/kernel-services',
      'e2e/belonging',
      'e2e/probe',
      'e2e/resolvers',
      'e2e/zones',
      'e2e/machines',
      'e2e/single-file',
      'e2e/service',
      'e2e/users',
      'e2e/names-without-peer',
      'e2e/light-peers',
      'e2e/metrics',
      'e2e/pod-account',
      'e2e/single-writers',
      'actors/node/routing/pod-network/pod-network',
      'clients/beside-kubectl',
      'containerd/rollout-calls',
    ],
  },
  {
    suite: 'long',
    name: 'simulation',
    jobs: 2,
    patterns: [
      'simulation/simulation',
      'simulation/failed-seeds',
      'simulation/mesh/mesh',
      'simulation/zone/zone',
      'simulation/zones/zones',
      'simulation/spread',
      'simulation/single-writers',
      'simulation/silent-nodes',
      'simulation/writer-leases',
      'simulation/starved-peers',
      'simulation/costly-work',
      'simulation/spread-work',
      'simulation/large-pods',
      'simulation/noisy-namespace',
      'simulation/long-absence',
      'simulation/geo/doctor',
      'actors/api/list-cost',
      'actors/zone/pki/thirteen-months',
      'mesh/membership/simulated-lives',
      'mesh/membership/simulated-mesh',
      'mesh/facts/simulated-facts',
    ],
  },
  {
    suite: 'long',
    name: 'faults',
    jobs: 2,
    patterns: [
      'e2e/reboot',
      'e2e/machine-writers',
      'torture/torture',
      'mesh/libp2p/hostile-handshakes',
    ],
  },
  {
    // These build programs, or need programs that Debian 12 lacks.
    suite: 'long',
    name: 'toolchains',
    jobs: 1,
    patterns: [
      'e2e/package',
      'clients/typed-client',
      'conformance/prometheus/prometheus',
      'storage-driver/csi-sanity',
    ],
  },
  { suite: 'long', name: 'kubernetes', jobs: 1, patterns: ['conformance/kubernetes-suite/*'] },
  {
    // One real cluster, the rules of access at real peers, and the guards that only whole simulated peers can show.
    suite: 'default',
    name: 'peers',
    jobs: 1,
    patterns: [
      ['e2e/flight', 'e2e/access'],
      ['simulation/restarts', 'simulation/authority-rotation', 'simulation/geo-volumes'],
    ],
  },
  {
    suite: 'system',
    name: 'features',
    jobs: 4,
    patterns: [
      'clients/*',
      // These only compute, and so fill the time in which the other batches wait.
      'simulation/short-storms',
      'simulation/*',
      'e2e/upgrade',
      'e2e/released-data',
      'e2e/backup',
      'e2e/peer-restart',
      // These change the host's addresses, at which Chromium aborts its requests: keep them far ahead of browser tests.
      'actors/node/containers/cri-container-driver',
      [
        'actors/node/containers/cri-faults',
        'actors/node/containers/cri-image-volumes',
        'actors/node/containers/cri-limits',
        'actors/node/containers/cri-pods',
      ],
      [
        'actors/node/containers/cri-volumes',
        'actors/node/images/engines',
        'actors/peer/containers/drivers',
        'containerd/*',
      ],
      'actors/node/containers/systemd-groups',
      [
        'actors/node/storage/drbd/drbd-devices',
        'actors/node/storage/btrfs/btrfs-store',
        'actors/node/storage/moves/rsync-copier',
        'actors/node/containers/volumes/change-streams',
      ],
      'e2e/*',
      // These need no root, but each takes more than five CPU seconds.
      [
        'actors/peer/host',
        'actors/peer/data-directory',
        'actors/peer/host/watchdog/watchdog',
        'actors/light-peers/partial-replicas',
        'actors/node/containers/pod-streams',
        'actors/node/containers/process-container-driver',
        'actors/node/logs/log-programs',
        'actors/node/logs/archive',
        'actors/resources/images/namespace-images',
        'actors/api/spoiled-objects',
        'actors/promql/query-budget',
        'actors/zone/health/alerts',
        'actors/zone/growth',
      ],
      [
        'cli/backup',
        'cli/restore',
        'cli/compose/public-projects',
        'cli/compose/checks',
        'cli/start/bundled-program',
        'long-suite/resume',
        'uncaught-errors',
      ],
      [
        'mesh/libp2p/hostile-*',
        'mesh/libp2p/dedicated',
        'consensus/replica/zone-log',
        'consensus/replica/observers',
        'consensus/replica/full-disk',
        'consensus/replica/lease-storms',
        'consensus/replica/fencing-storm',
        'consensus/raft/simulation',
        'consensus/log/crash',
      ],
      ['cli/dashboard/applications-page', 'cli/dashboard/logs-page', 'cli/dashboard/map-page'],
      ['cli/dashboard/now', 'cli/dashboard/workload-pages'],
      [
        'actors/node/storage/csi/driver-volumes',
        'actors/node/storage/csi/shared-directories',
        'actors/node/containers/process-confinement',
        'actors/node/containers/process-pods',
        'actors/node/containers/volumes/claim-ownership',
        'actors/node/containers/volumes/mounted-volumes',
        'actors/node/containers/volumes/node-volume-disk',
        'actors/node/storage/drbd/drbd-programs',
        'actors/node/routing/dns/names-without-peer',
        'actors/node/routing/dns/node-dns-sockets',
        'consensus/replica/full-tmpfs',
      ],
      [
        'actors/node/routing/ip-service-range',
        'actors/node/routing/networks/lan-address-announcer',
        'actors/node/routing/dns/embedded-dns',
        'actors/node/routing/nftables/closed-firewall',
        'actors/node/routing/nftables/nft-process',
        'actors/node/routing/nftables/two-peers',
        'actors/node/routing/nftables/wrong-rules',
        'actors/node/routing/pod-network/path-mtu',
        'actors/node/routing/policies/policy-traffic',
        'actors/node/routing/services/service-traffic',
      ],
      ['cli/completion', 'external/*'],
      'conformance/kubelet/*',
      'conformance/etcd/*',
      [
        'actors/node/ingress/haproxy',
        'actors/node/ingress/haproxy-annotations',
        'actors/node/ingress/haproxy-auth',
        'actors/node/ingress/haproxy-gateways',
        'actors/node/ingress/haproxy-holds',
        'actors/node/ingress/haproxy-limits',
        'actors/node/ingress/haproxy-metrics',
        'actors/node/ingress/haproxy-reloads',
      ],
    ],
  },
  {
    // These assert that no request times out, which a machine that `features` saturates cannot promise. Each of them
    // mostly waits, and uses about half a core.
    suite: 'system',
    name: 'acceptance',
    jobs: 3,
    patterns: ['acceptance/compose', 'acceptance/database', 'acceptance/failover', 'acceptance/*'],
  },
  {
    // Simulations of several zones. Each uses one thread.
    suite: 'system',
    name: 'simulation',
    runsBesidePrevious: true,
    isBackground: true,
    jobs: 2,
    patterns: [
      'simulation/owner/operations/*',
      'simulation/owner/*',
      'simulation/geo/*',
      'simulation/spread/*',
      ['simulation/light-peers', 'simulation/set-clocks', 'simulation/federation-links'],
    ],
  },
  {
    suite: 'default',
    name: 'unit',
    runsBesidePrevious: true,
    jobs: 2,
    patterns: [
      'actors/*',
      ['actors/node/*', 'actors/zone/*'],
      ['mesh/*', 'consensus/*'],
      ['cli/*', '*'],
    ],
  },
];

/** The files that one mocha process runs. */
export interface Batch {
  readonly name: string;
  readonly files: readonly string[];
}

const E2E_FILES_PER_PROCESS = 4;

const matches = (pattern: string, file: string): boolean =>
  new RegExp(`^tests/${pattern.replaceAll('.', '\\.').replaceAll('*', '.*')}\\.test\\.ts$`).test(
    file,
  );

const specificity = (pattern: string): number =>
  pattern === '*.long' ? Infinity : pattern.replaceAll('*', '').length;

/** How many of an entry's files one process runs. The long suite records a result for each process. */
function filesPerProcess({ suite }: Part, entry: string | readonly string[]): number {
  if (suite === 'long' || entry === 'acceptance/*') return 1;
  return entry === 'e2e/*' ? E2E_FILES_PER_PROCESS : Infinity;
}

function nameBatch([first, ...others]: readonly string[], files: readonly string[]): string {
  if (files.length <= E2E_FILES_PER_PROCESS) return files.join(', ');
  return `tests/${first}.test.ts${others.length === 0 ? '' : ' and others'}`;
}

/** In the order of the part's patterns; files are paths from the project's root. */
export function batchesOf(part: Part): readonly Batch[] {
  const allPatterns = PARTS.flatMap(({ patterns }) => patterns.flat()).toSorted(
    (a, b) => specificity(b) - specificity(a),
  );
  const owned = readdirSync('tests', { recursive: true, encoding: 'utf8' })
    .map((name) => `tests/${name}`)
    .filter((file) => file.endsWith('.test.ts'))
    .sort()
    .map((file) => ({ file, owner: allPatterns.find((pattern) => matches(pattern, file)) }));
  return part.patterns.flatMap((entry) => {
    const patterns = [entry].flat();
    const files = patterns.flatMap((pattern) =>
      owned.filter(({ owner }) => owner === pattern).map(({ file }) => file),
    );
    const size = Math.min(filesPerProcess(part, entry), files.length);
    const batches: Batch[] = [];
    for (let at = 0; at < files.length; at += size) {
      const chosen = files.slice(at, at + size);
      batches.push({ name: nameBatch(patterns, chosen), files: chosen });
    }
    return batches;
  });
}
