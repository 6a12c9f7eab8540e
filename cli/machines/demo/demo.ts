// Runs the demo: starts three peers and the example, checks that it responds, and stays until Ctrl-C.
//
//   peers --> apply --> ready --> answers --> summary --> staying --Ctrl-C--> ended
//     └-------- any failure or Ctrl-C on the way: end all that was started --------┘

import { once } from 'node:events';
import { relative } from 'node:path';
import { createInterface } from 'node:readline';
import { packageText, type Clock } from '../../../runtime/index.ts';
import { applyManifest, placeManifests } from '../../objects/apply/apply-manifest.ts';
import { parseManifests } from '../../objects/apply/manifests.ts';
import { createClient, type Client } from '../../client/client.ts';
import { asFailure, EXIT, alreadyExists } from '../../shell/failure.ts';
import { discoverResources, fullName } from '../../client/resources.ts';
import type { Terminal } from '../../shell/terminal.ts';
import { waitUntil } from '../../client/watch.ts';
import { exitText, type ChildPeer } from './child-peer.ts';
import { clientOf, createDemoCluster, PEER_NAMES, type DemoCluster } from './demo-cluster.ts';
import { podProblems } from './pod-problems.ts';
import type { PinnedPorts } from './ports.ts';
import { responsesOf, frontendOf } from './service-check.ts';
import { demoSummary, zonesSummary } from './summary.ts';
import type { Stored } from '../../../actors/index.ts';
import { portsOf, repeatUntilAborted } from '../../client/command-ports.ts';

/** A Deployment and a Service named hello. */
const EXAMPLE = 'examples/hello.yaml';
const REPLICAS = 3;
/** The example's namespace if there are several zones. */
const SPREAD_NAMESPACE = 'shop';
const READY_MS = 180_000;
const RESPONSE_TIMEOUT_MS = 60_000;
const PROBLEMS_INTERVAL_MS = 10_000;

export interface DemoOptions {
  readonly directory: string;
  /** The path at which `skein` finds the kubeconfig. */
  readonly kubeconfig: string;
  readonly program: string;
  /** How the user calls this program. */
  readonly skein: string;
  readonly pinned: PinnedPorts;
  /** Three zones of one peer each, instead of one zone of three peers. */
  readonly hasZones: boolean;
  readonly terminal: Terminal;
}

/** Spreads a namespace over all zones. */
async function spread({ api }: Client, name: string): Promise<void> {
  // An earlier run of the demo may have created the objects.
  const ignoreExisting = (error: unknown): void => {
    if (!alreadyExists(error)) throw error;
  };
  await api.namespaces.create({ metadata: { name } }).catch(ignoreExisting);
  await api
    .placements(name)
    .create({ metadata: { name: 'placement' }, spec: { prefer: 'even' } })
    .catch(ignoreExisting);
}

async function applyExample(client: Client, namespace: string, report: (message: string) => void) {
  const resources = await discoverResources(client);
  const manifests = parseManifests(packageText(EXAMPLE), EXAMPLE);
  const target = { resources, namespace, isNamespaceGiven: false };
  for (const placed of placeManifests(manifests, target)) {
    const outcome = await applyManifest(client, placed, { isDryRun: false });
    report(`${fullName(placed.resource, placed.manifest.name)} ${outcome}`);
  }
  return resources.named('deployments');
}

/** Prints each reason for which a pod is not ready, once. Returns a function that stops it. */
function reportProblems(
  clock: Clock,
  clients: readonly Client[],
  namespace: string,
  tell: (message: string) => void,
): () => void {
  const reported = new Set<string>();
  const report = async ({ api }: Client): Promise<void> => {
    const pods = await api.pods(namespace).list();
    for (const problem of podProblems(pods, await api.events(namespace).list())) {
      if (!reported.has(problem)) tell(`a pod is not ready: ${problem}`);
      reported.add(problem);
    }
  };
  // Errors are ignored here: the wait for the replicas already reports a peer that does not respond.
  const reportAll = (): void => void Promise.allSettled(clients.map(report));
  const stopped = new AbortController();
  void repeatUntilAborted(clock, PROBLEMS_INTERVAL_MS, stopped.signal, reportAll);
  return () => stopped.abort();
}

/** Applies the example and returns its address at each peer. */
async function bringUp(
  cluster: DemoCluster,
  options: DemoOptions,
  report: (message: string) => void,
): Promise<readonly (readonly [string, string])[]> {
  const { interrupted } = options.terminal;
  const accesses = cluster.accesses();
  const client = createClient({ peers: accesses, mayMoveOn: true, note: report });
  const clients = accesses.map(clientOf);
  const namespace = options.hasZones ? SPREAD_NAMESPACE : 'default';
  const stopReporting = reportProblems(client.clock, clients, namespace, report);
  try {
    if (options.hasZones) await spread(client, namespace);
    const resource = await applyExample(client, namespace, report);
    const target = { resource, namespace, name: 'hello' };
    let reportedReady = -1;
    await waitUntil(
      client,
      { ...target, timeoutMs: READY_MS, interrupted },
      (object) => {
        const deployment = object as Stored<'Deployment'> | undefined;
        const ready = deployment?.status?.readyReplicas ?? 0;
        const wanted = deployment?.spec?.replicas ?? REPLICAS;
        if (ready !== reportedReady) report(`${ready} of ${wanted} replicas are ready`);
        reportedReady = ready;
        return ready >= wanted;
      },
      'the replicas of deployment.apps/hello to be ready',
    );
    const check = { timeoutMs: RESPONSE_TIMEOUT_MS, interrupted };
    // A zone that has a pod of its own serves the Service from that pod.
    const frontends = await Promise.all(clients.map((one) => frontendOf(one, 'hello', 1, check)));
    const responses = options.hasZones
      ? (await Promise.all(frontends.map(({ address }) => responsesOf(address, 1, check)))).flat()
      : await responsesOf(frontends[0]!.address, REPLICAS, check);
    report(`the service answers from ${new Set(responses).size} different pods`);
    return frontends.map(({ address }, index) => [accesses[index]!.name, address]);
  } finally {
    stopReporting();
    for (const one of [client, ...clients]) one.close();
  }
}

/** Enter restarts dead peers. Resolves at Ctrl-C, or when no peer is left. */
async function stay(
  cluster: DemoCluster,
  { terminal }: DemoOptions,
  report: (message: string) => void,
  allDead: Promise<void>,
): Promise<number> {
  const lines = createInterface({ input: terminal.input });
  lines.on('line', () => {
    if (cluster.dead().length === 0) return;
    report(`starting ${cluster.dead().join(', ')} again`);
    cluster.restartDead().catch((error: unknown) => report(asFailure(error).message));
  });
  const stopped = once(terminal.interrupted, 'abort').then(() => EXIT.done);
  const left = allDead.then(() => EXIT.refused);
  const code = terminal.interrupted.aborted ? EXIT.done : await Promise.race([stopped, left]);
  lines.close();
  return code;
}

/** Runs until Ctrl-C. Never rejects, and always stops everything that it started. */
export async function runDemo(options: DemoOptions): Promise<number> {
  const { terminal } = options;
  const { clock } = portsOf(terminal);
  const startMs = clock.monotonicMs();
  const report = (sentence: string): void => {
    const seconds = ((clock.monotonicMs() - startMs) / 1_000).toFixed(1);
    terminal.out(`${seconds.padStart(6)} s  ${sentence}\n`);
  };
  let onAllDead = (): void => undefined;
  const allDead = new Promise<void>((resolve) => (onAllDead = resolve));
  const died = (peer: ChildPeer): void => {
    void peer.exited.then((exit) => {
      const isLast = cluster.dead().length === PEER_NAMES.length;
      const hint = isLast
        ? 'No peer is left.'
        : 'The others keep running; press Enter to restart it.';
      report(`${peer.name} (pid ${peer.pid}) ${exitText(exit)}. ${hint}`);
      if (isLast) onAllDead();
    });
  };
  const { directory, kubeconfig, program, pinned, hasZones } = options;
  const { interrupted } = terminal;
  const cluster = createDemoCluster({
    directory,
    kubeconfig,
    program,
    pinned,
    hasZones,
    print: report,
    died,
    interrupted,
  });
  let code: number = EXIT.done;
  try {
    report(hasZones ? 'starting three zones of one peer each' : 'starting three peers');
    await cluster.start();
    const addresses = await bringUp(cluster, options, report);
    const name = PEER_NAMES[2];
    const shown = relative(terminal.directory, directory) || directory;
    const victim = { name, pid: cluster.pidOf(name) };
    const facts = { addresses, victim, directory: shown, skein: options.skein };
    terminal.out(hasZones ? zonesSummary(facts) : demoSummary(facts));
    code = await stay(cluster, options, report, allDead);
  } catch (error) {
    if (!interrupted.aborted) {
      const failure = asFailure(error);
      terminal.err(`skein: ${failure.message}\n`);
      terminal.err(`The peers' logs are in ${directory}.\n`);
      code = failure.exitCode;
    }
  }
  report('stopping peers and pods');
  for (const sentence of await cluster.end()) {
    terminal.err(`skein: ${sentence}\n`);
    code = EXIT.refused;
  }
  report('ended');
  return code;
}
