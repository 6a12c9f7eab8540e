// Collects metrics of this peer, its machine and its pods, stores them as time series, and queries those of other
// peers.

import type { Mesh } from '../../../mesh/index.ts';
import { createSingleFlight, wait } from '../../../runtime/index.ts';
import type { MachineSurvey } from '../../node/health/machine-survey.ts';
import { createCollector, type Collector } from '../../node/metrics/collector.ts';
import { metricsActor } from '../../node/metrics/metrics-actor.ts';
import { createLocalQueryEngine } from '../../node/metrics/queries/local-results.ts';
import { createSeriesSource, type SeriesSource } from '../../node/metrics/queries/series-source.ts';
import { scrapeTargets, type PodScrapeAddress } from '../../node/metrics/scrape/scrape-targets.ts';
import { openSeriesStore, type SeriesStore } from '../../node/metrics/store/series-store.ts';
import { eventLoopActor } from '../../node/metrics/telemetry/event-loop-actor.ts';
import { loadActor } from '../../node/metrics/telemetry/load-actor.ts';
import {
  createExposition,
  type Exposition,
  type ExpositionOptions,
} from '../../node/metrics/telemetry/peer/exposition.ts';
import { createOwnExports } from '../../node/metrics/telemetry/exporters/own-exports.ts';
import { usageActor, usageProtocol } from '../../node/metrics/telemetry/usage-actor.ts';
import type { ContainerDriver } from '../../node/containers/driver/container-driver.ts';
import type { PeerOptions } from '../peer-options.ts';
import type { OpenedParts, NodeParts } from '../../resources/peer-parts.ts';
import type { MetricsPorts, PeerPorts } from '../peer-ports.ts';
import { allocated, allocationKey, readAllocation } from '../../objects/scheduling/allocation.ts';
import type { StoreView } from '../../../consensus/index.ts';
import { supervision } from '../supervision.ts';
import type { ReadKubeletPage } from '../../objects/metrics/kubelet-api.ts';
import { openKubelet } from './kubelet.ts';
import { trafficSeries, serverSeries } from './ingress-series.ts';
import { alertSeries } from './alert-series.ts';
import { NO_SERVER_TOTALS } from '../../node/ingress/server-traffic.ts';

export interface Measuring {
  readonly exposition: Exposition;
  /** The series of all peers. */
  readonly series: SeriesSource;
  readonly readKubeletPage: ReadKubeletPage;
  /** For the doctor: what is missing in the series of this peer. */
  readonly survey: () => Pick<MachineSurvey, 'metrics'>;
  readonly close: () => Promise<void>;
}

export interface MeasuringDependencies extends OpenedParts {
  readonly work: NodeParts | undefined;
  readonly webhooks: ExpositionOptions['webhooks'];
  readonly counters: () => Parameters<Exposition['print']>[0];
}

export function startMeasuring(
  options: PeerOptions,
  ports: PeerPorts,
  deps: MeasuringDependencies,
): Measuring {
  const { system, mesh, objects, work, counters } = deps;
  const { view } = objects;
  const { measureProcess } = ports.machine;
  const exposition = createExposition({ ...options, ...deps, view, measureProcess });
  system.spawn('event-loop', eventLoopActor, { lags: exposition.lags }, supervision);
  const printPeer = (): string => exposition.print(counters()).text;
  const metrics = work && keepSeries(options.name, ports, deps, work, printPeer);
  const series = createSeriesSource({
    node: options.name,
    view,
    mesh,
    clock: ports.clock,
    engine: metrics?.engine,
  });
  const allocated = (): ReturnType<typeof heldBy> | undefined =>
    work === undefined ? undefined : heldBy(deps.store.view, options.name);
  const { measureLoad } = ports.machine;
  system.spawn('load', loadActor, { measure: measureLoad, allocated, mesh }, supervision);
  const kubelet = openKubelet(options.name, ports, deps, work);
  return {
    exposition,
    series,
    readKubeletPage: kubelet.read,
    survey: () => {
      const problems = metrics?.collector.problems() ?? [];
      return problems.length === 0 ? {} : { metrics: [...problems] };
    },
    close: async () => {
      kubelet.close();
      series.close();
      await metrics?.close();
    },
  };
}

interface StoredSeries {
  readonly collector: Collector;
  readonly engine: ReturnType<typeof createLocalQueryEngine>;
  readonly close: () => Promise<void>;
}

/** Undefined if no series are stored. The resource usage of pods is measured in any case. */
function keepSeries(
  node: string,
  ports: PeerPorts,
  { system, mesh, store, objects }: OpenedParts,
  { driver, volumes, proxy }: NodeParts,
  printPeer: () => string,
): StoredSeries | undefined {
  const { clock, metrics } = ports;
  const readMachine = ports.machine.createReader(driver);
  const usage = system.spawn(
    usageProtocol.path,
    usageActor,
    { readMachine, readContainers: driver.usage },
    supervision,
  );
  if (metrics === undefined) return undefined;
  const { view } = objects;
  const series = lazyStore(metrics, ports);
  const traffic = proxy?.traffic;
  const collector = createCollector({
    store: series.get,
    readOwn: createOwnExports({
      node,
      view,
      readMachine,
      readContainers: driver.usage,
      readPodNetworks: driver.networkUsage,
      readContainerLimits: driver.limitUsage,
      measureIngress:
        traffic &&
        (async () => [
          ...trafficSeries(await traffic()),
          ...serverSeries(proxy.serverTraffic?.() ?? NO_SERVER_TOTALS, view),
        ]),
      measureMachine: metrics.measureMachine,
      measureClaims: metrics.measureClaims,
      claimsInUse: volumes.claimsInUse,
      exportsZoneSeries: () => exportsZoneSeries(mesh, store.status().leader),
      readAlerts: () => alertSeries(store.view, view),
      printPeer,
      reportUsage: (sample) => usage.tell({ type: 'told', sample }),
      clock,
    }),
    targets: async () => {
      // Most nodes have nothing to scrape, and then their engine is not asked.
      let isAsked = false;
      const plan = scrapeTargets(node, view, () => void (isAsked = true));
      if (!isAsked) return plan;
      const endpoints = await podEndpoints(driver);
      return scrapeTargets(node, view, (uid) => endpoints.get(uid));
    },
    scrape: metrics.scrape,
    clock,
  });
  system.spawn('metrics', metricsActor, { collector }, supervision);
  const engine = createLocalQueryEngine({
    store: series.get,
    description: collector.description,
    clock,
  });
  return { collector, engine, close: series.close };
}

/** Whether this peer exports the zone-wide series: the leader does, or else the first peer that stores series. */
function exportsZoneSeries(
  mesh: Pick<Mesh, 'self' | 'members'>,
  leader: string | undefined,
): boolean {
  const able = mesh
    .members()
    .filter(
      ({ status, facts }) => status === 'alive' && facts.keepsSeries === true && !facts.isLight,
    )
    .map(({ peer }) => peer);
  return mesh.self === (able.find((peer) => peer === leader) ?? able[0]);
}

/** Opens the store at the first scrape or query, so that it does not slow down the peer's start. */
function lazyStore({ disk, directory, budgetBytes }: MetricsPorts, { log, clock }: PeerPorts) {
  const opening = createSingleFlight<SeriesStore>();
  let opened: SeriesStore | undefined;
  let isClosed = false;
  return {
    get: async (): Promise<SeriesStore> => {
      opened ??= await opening('store', () =>
        openSeriesStore({
          disk,
          directory,
          budgetBytes,
          log: log.child({ part: 'metrics' }),
          pause: () => wait(clock, 0),
        }),
      );
      if (isClosed) await opened.close();
      return opened;
    },
    close: async (): Promise<void> => {
      isClosed = true;
      await opened?.close();
    },
  };
}

/** If pods share an address, an undeclared port could belong to another pod. */
async function podEndpoints(
  driver: ContainerDriver,
): Promise<ReadonlyMap<string, PodScrapeAddress>> {
  const pods = await driver.pods();
  if (!pods.ok) throw pods.error;
  const isShared = driver.capabilities.addresses === 'mapped';
  return new Map(
    pods.value
      .filter(({ state }) => state === 'ready')
      .map(({ config, address, ports }) => [
        config.uid,
        {
          address,
          portFor: (port) =>
            ports.find(({ containerPort }) => containerPort === port)?.servedPort ??
            (isShared ? undefined : port),
        },
      ]),
  );
}

/** The sum of what the pods on a node have reserved. */
function heldBy(records: Pick<StoreView, 'get'>, node: string) {
  const { cpuMillis, memoryBytes, pods } = allocated(
    readAllocation(records.get(allocationKey(node))),
  );
  return { cpuMillis, memoryBytes, pods };
}
