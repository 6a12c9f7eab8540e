// The test suites: which file belongs to `npm test`, `npm run test:system` and `npm run test:long`.

import { readdirSync } from 'node:fs';

export interface Part {
  readonly suite: 'default' | 'system' | 'long';
  readonly name: string;
  /** The parts of a suite run one after the other, unless this is set. */
  readonly runsBesidePrevious?: true;
  /** How many mocha processes run at once. */
  readonly jobs: number;
  /** Paths below tests/ without `.test.ts`, the slowest first. `*` matches any characters, slashes too. */
  readonly patterns: readonly string[];
}

/** A file belongs to the first pattern that matches it. The last pattern matches every file. */
export const PARTS: readonly Part[] = [
  {
    suite: 'long',
    name: 'scenarios',
    jobs: 1,
    patterns: [
      '*.long',
      // Each of these features has another system test.
      'acceptance/addresses',
      'acceptance/database',
      'acceptance/diagnosis',
      'acceptance/install',
      'acceptance/safety',
      'acceptance/zones',
      'cli/dashboard/application-page',
      'cli/dashboard/resource-pages',
      'e2e/geo-volumes',
      'e2e/peer-restart',
      'e2e/kernel-services',
      'e2e/backup',
      'e2e/belonging',
      'e2e/probe',
      'e2e/resolvers',
      'e2e/zones',
      'e2e/machines',
      'e2e/single-file',
      'e2e/service',
      'e2e/users',
      'e2e/names-without-peer',
      'actors/node/routing/pod-network/pod-network',
      'clients/beside-kubectl',
    ],
  },
  {
    suite: 'long',
    name: 'simulation',
    jobs: 2,
    patterns: [
      'simulation/simulation',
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
    // Whole peers as programs, with the process driver.
    suite: 'default',
    name: 'peers',
    jobs: 2,
    patterns: [
      'e2e/flight',
      'e2e/demo',
      'e2e/safe-mode',
      'e2e/api-limits',
      'e2e/witness',
      'e2e/refusals',
      'e2e/access',
      'e2e/logs',
      'e2e/volumes',
      'e2e/no-controllers',
      'e2e/unread-peer',
      'e2e/query-limits',
      'e2e/malformed-key',
    ],
  },
  {
    suite: 'system',
    name: 'features',
    jobs: 4,
    patterns: [
      'clients/*',
      'e2e/upgrade',
      // These change the host's addresses, at which Chromium aborts its requests: keep them far ahead of browser tests.
      'actors/node/containers/cri-container-driver',
      'actors/node/containers/cri-faults',
      'actors/node/containers/cri-image-volumes',
      'actors/node/containers/cri-limits',
      'actors/node/containers/cri-pods',
      'actors/node/containers/cri-volumes',
      'actors/node/images/engines',
      'actors/peer/containers/drivers',
      'containerd/*',
      'actors/node/containers/systemd-groups',
      'actors/node/storage/drbd/drbd-devices',
      'actors/node/storage/btrfs/btrfs-store',
      'actors/node/storage/moves/rsync-copier',
      'e2e/*',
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
      'actors/node/ingress/haproxy',
      'actors/node/ingress/haproxy-annotations',
      'actors/node/ingress/haproxy-auth',
      'actors/node/ingress/haproxy-gateways',
      'actors/node/ingress/haproxy-limits',
      'actors/node/ingress/haproxy-metrics',
      'actors/node/ingress/haproxy-reloads',
      'actors/node/routing/ip-service-range',
      'actors/node/routing/networks/lan-address-announcer',
      'actors/node/routing/nftables/closed-firewall',
      'actors/node/routing/nftables/nft-process',
      'actors/node/routing/nftables/two-peers',
      'actors/node/routing/nftables/wrong-rules',
      'actors/node/routing/pod-network/path-mtu',
      'actors/node/routing/policies/policy-traffic',
      'actors/node/routing/services/service-traffic',
      'cli/completion',
      'cli/dashboard/applications-page',
      'cli/dashboard/logs-page',
      'cli/dashboard/map-page',
      'cli/dashboard/now',
      'cli/dashboard/workload-pages',
      'conformance/etcd/*',
      'conformance/kubelet/*',
      'consensus/replica/full-tmpfs',
      'external/*',
    ],
  },
  {
    // These assert that no request times out, which a machine that `features` saturates cannot promise. Each of them
    // mostly waits, and uses about half a core.
    suite: 'system',
    name: 'acceptance',
    jobs: 3,
    patterns: ['acceptance/compose', 'acceptance/failover', 'acceptance/*'],
  },
  {
    // These need no root, but would take `npm test` over its ten minutes. Each uses one thread.
    suite: 'system',
    name: 'simulation',
    runsBesidePrevious: true,
    jobs: 1,
    patterns: [
      'simulation/owner/owner',
      'simulation/light-peers',
      'simulation/set-clocks',
      'simulation/federation-links',
      'simulation/spread/*',
      'simulation/geo/*',
      'simulation/zones/spread-workloads',
    ],
  },
  {
    suite: 'default',
    name: 'unit',
    runsBesidePrevious: true,
    jobs: 2,
    patterns: [
      'simulation/*',
      'mesh/*',
      'consensus/*',
      'actors/node/*',
      'actors/zone/*',
      'actors/*',
      'cli/*',
      '*',
    ],
  },
];

/** The files that one mocha process runs. */
export interface Batch {
  readonly name: string;
  readonly files: readonly string[];
}

/** These start whole peers, and each file gets a process of its own. */
const RUNS_ALONE = /^tests\/(e2e|acceptance)\/|\.long\.test\.ts$/;

const matches = (pattern: string, file: string): boolean =>
  new RegExp(`^tests/${pattern.replaceAll('.', '\\.').replaceAll('*', '.*')}\\.test\\.ts$`).test(
    file,
  );

/** In the order of the part's patterns; files are paths from the project's root. */
export function batchesOf({ patterns }: Part): readonly Batch[] {
  const allPatterns = PARTS.flatMap((part) => part.patterns);
  const owned = readdirSync('tests', { recursive: true, encoding: 'utf8' })
    .map((name) => `tests/${name}`)
    .filter((file) => file.endsWith('.test.ts'))
    .sort()
    .map((file) => ({ file, owner: allPatterns.find((pattern) => matches(pattern, file)) }));
  return patterns.flatMap((pattern) => {
    const files = owned.filter(({ owner }) => owner === pattern).map(({ file }) => file);
    if (files.some((file) => RUNS_ALONE.test(file))) {
      return files.map((file) => ({ name: file, files: [file] }));
    }
    return files.length === 0 ? [] : [{ name: `tests/${pattern}.test.ts`, files }];
  });
}
