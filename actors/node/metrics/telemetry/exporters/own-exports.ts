// All metrics that a peer produces itself, presented as if the well-known exporters ran here, so that their dashboards
// work.

import type { OwnExport } from '../../collector.ts';
import { createPace, type Clock } from '../../../../../runtime/index.ts';
import type { MachineState } from '../../../../objects/containers/machine-state.ts';
import { uidOfNamespace } from '../../../../objects/namespace-uid.ts';
import type { ObjectView } from '../../../../objects/objects.ts';
import { labelsOf, NAMESPACE_UID } from '../../../../promql/labels.ts';
import { printMetrics, type MetricFamily, type Sample } from '../peer/metric-family.ts';
import type { UsageSample } from '../usage-report.ts';
import { containerSeries, podNetworkSeries } from './container-series.ts';
import type { MeasuredContainer, MeasuredPodNetwork } from './container-series.ts';
import { quantityUnits } from '../../../../values/quantity.ts';
import type { UsedClaim } from './machine-text.ts';
import { nodeSeries } from './node-series.ts';
import { podSeries } from './pod-series.ts';
import { zoneSeries } from './zone-series.ts';
import type { LimitUsage } from '../../../../objects/containers/limit-counters.ts';

export interface OwnExportsDependencies {
  readonly node: string;
  readonly view: Pick<ObjectView, 'get' | 'parsed' | 'podsOnNode' | 'texts'>;
  readonly readMachine: () => Promise<MachineState>;
  readonly readContainers: () => Promise<readonly MeasuredContainer[]>;
  readonly readContainerLimits?: (() => Promise<readonly LimitUsage[]>) | undefined;
  readonly readPodNetworks?: (() => Promise<readonly MeasuredPodNetwork[]>) | undefined;
  /** The request metrics of this machine's ingress proxy. */
  readonly measureIngress?: (() => Promise<readonly MetricFamily[]>) | undefined;
  readonly measureMachine: () => Promise<readonly MetricFamily[]>;
  readonly measureClaims: (claims: readonly UsedClaim[]) => Promise<readonly MetricFamily[]>;
  readonly claimsInUse: () => readonly UsedClaim[];
  /** Whether this peer exports the metrics of objects that belong to no node. */
  readonly exportsZoneSeries: () => boolean;
  /** The zone's alerts, as metrics. */
  readonly readAlerts?: () => readonly MetricFamily[];
  /** This peer's own metrics, as text. */
  readonly printPeer: () => string;
  /** Receives each usage sample, so that it need not be measured twice. */
  readonly reportUsage: (sample: UsageSample) => void;
  readonly clock: Clock;
}

export const withClaimedSizes = (
  view: Pick<ObjectView, 'get'>,
  claims: readonly UsedClaim[],
): readonly UsedClaim[] =>
  claims.map((used) => {
    const claim = view.get('PersistentVolumeClaim', used.namespace, used.claim);
    const size = claim?.status?.capacity?.['storage'];
    return { ...used, claimedBytes: size === undefined ? undefined : quantityUnits(size) };
  });

export function createOwnExports(
  deps: OwnExportsDependencies,
): () => Promise<readonly OwnExport[]> {
  const { node, view, clock } = deps;
  const exported = (job: string, text: string, path = '/metrics'): OwnExport => ({
    key: `${job}${path}`,
    labels: labelsOf([
      ['job', job],
      ['metrics_path', path],
      ['instance', node],
      ['node', node],
    ]),
    text,
  });
  const withUid = (sample: Sample): Sample => {
    const namespace = sample.labels?.['namespace'];
    const uid = namespace === undefined ? '' : uidOfNamespace(view, namespace);
    return uid === '' ? sample : { ...sample, labels: { ...sample.labels, [NAMESPACE_UID]: uid } };
  };
  const printed = async (
    ...lists: readonly (Iterable<MetricFamily> | AsyncIterable<MetricFamily>)[]
  ): Promise<string> => {
    const pace = createPace(clock);
    let text = '';
    for (const families of lists) {
      for await (const family of families) {
        await pace.rest();
        text += printMetrics([{ ...family, samples: family.samples.map(withUid) }]);
      }
    }
    return text;
  };
  return async () => {
    const [machine, containers, machineFamilies, claims, networks = [], ingress] =
      await Promise.all([
        deps.readMachine(),
        deps.readContainers(),
        deps.measureMachine(),
        deps.measureClaims(withClaimedSizes(view, deps.claimsInUse())),
        deps.readPodNetworks?.(),
        deps.measureIngress?.(),
      ]);
    const memoryBytes = machine.memoryBytes - machine.memoryAvailableBytes;
    deps.reportUsage({
      atMs: clock.monotonicMs(),
      machine: { cpuMs: machine.cpuMs, memoryBytes },
      containers,
    });
    const pods = view.podsOnNode(node);
    const known = view.get('Node', '', node);
    const states = [...podSeries(pods), ...(known === undefined ? [] : nodeSeries(known))];
    const ofZone = deps.exportsZoneSeries() ? zoneSeries(view, createPace(clock)) : [];
    const limits = new Map(
      (await deps.readContainerLimits?.())?.map((one) => [`${one.podUid}/${one.name}`, one]),
    );
    const measured = containers.map((one) => ({
      ...limits.get(`${one.podUid}/${one.name}`),
      ...one,
    }));
    const usage = [...containerSeries(measured, pods), ...podNetworkSeries(networks, pods)];
    const alerts = deps.exportsZoneSeries() ? (deps.readAlerts?.() ?? []) : [];
    return [
      exported('apiserver', deps.printPeer()),
      exported('node-exporter', printMetrics(machineFamilies)),
      exported('kube-state-metrics', await printed(states, ofZone)),
      exported('kubelet', await printed(claims)),
      exported('kubelet', await printed(usage), '/metrics/cadvisor'),
      ...(ingress === undefined ? [] : [exported('ingress', await printed(ingress))]),
      ...(alerts.length === 0 ? [] : [exported('alerts', await printed(alerts))]),
    ];
  };
}
