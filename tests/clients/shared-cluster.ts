// One running cluster for all suites of this folder that one process runs: started for the first that needs it, ended after the last.

import { KubeConfig } from '@kubernetes/client-node';
import { followerOf, startCluster, type Cluster, type PeerName } from '../e2e/cluster.ts';

let starting: Promise<Cluster> | undefined;
/** Suites that were described and have not ended. */
let users = 0;

async function end(): Promise<void> {
  const ending = starting;
  starting = undefined;
  await (await ending)?.end();
}

function rootOf({ parent }: Mocha.Runnable): Mocha.Suite {
  let suite = parent!;
  while (suite.parent !== undefined) suite = suite.parent;
  return suite;
}

export interface SharedCluster {
  readonly cluster: Cluster;
  /** One that does not lead, when the suite begins. */
  readonly follower: PeerName;
}

/**
 * Call this inside `describe`; it gives the suite's hooks the cluster. A suite that kills a peer must restart it, and
 * must create its objects in its own namespace.
 */
export function useSharedCluster(): () => SharedCluster {
  users += 1;
  let shared: SharedCluster | undefined;
  before(async function () {
    // Registered only now, so that it runs after the suite's own hooks, which may need the cluster.
    this.test?.parent?.afterAll(async () => {
      users -= 1;
      if (users === 0) await end();
    });
    if (starting === undefined) {
      starting = startCluster();
      // Suites that a filter leaves out never say that they have ended.
      rootOf(this.test!).afterAll(end);
    }
    const cluster = await starting;
    shared = { cluster, follower: await followerOf(cluster) };
  });
  return () => shared!;
}

/** The kubectl flags for connecting to a follower. */
export const accessWords = ({ cluster, follower }: SharedCluster): readonly string[] => [
  '--kubeconfig',
  cluster.flock.kubeconfig,
  '--context',
  follower,
];

/** What client-node needs to ask that peer. */
export function configAt({ flock }: Cluster, peer: PeerName): KubeConfig {
  const config = new KubeConfig();
  config.loadFromFile(flock.kubeconfig);
  config.setCurrentContext(peer);
  return config;
}
