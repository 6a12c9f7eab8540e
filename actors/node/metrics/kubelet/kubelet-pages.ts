// Prints the pages of the kubelet's API for this node. Nothing is measured until a page is requested.

import { createSingleFlight, type Clock } from '../../../../runtime/index.ts';
import type { ReadMachineState } from '../../../objects/containers/machine-state.ts';
import type { KubeletPage, KubeletPath } from '../../../objects/metrics/kubelet-api.ts';
import type { UsageCollection } from '../../../objects/metrics/node-usage.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { EXPOSITION_TYPE, printMetrics } from '../telemetry/peer/metric-family.ts';
import type { MetricFamily } from '../telemetry/peer/metric-family.ts';
import { cadvisorSeries, kubeletSeries, resourceSeries } from './kubelet-series.ts';
import type { NodeSample, StartedContainer } from './node-sample.ts';
import { statsSummary } from './stats-summary.ts';

export interface KubeletPageDependencies {
  readonly node: string;
  readonly cores: number;
  readonly view: Pick<ObjectView, 'podsOnNode'>;
  readonly readMachine: ReadMachineState;
  readonly readContainers: () => Promise<readonly StartedContainer[]>;
  readonly measureClaims: () => Promise<readonly MetricFamily[]>;
  readonly usage: UsageCollection;
  readonly sinceBootMs: () => number;
  readonly clock: Clock;
}

export type PrintKubeletPage = (path: KubeletPath) => Promise<KubeletPage>;

const metricsPage = (families: readonly MetricFamily[]): KubeletPage => ({
  contentType: EXPOSITION_TYPE,
  text: printMetrics(families),
});

const jsonPage = (value: object): KubeletPage => ({
  contentType: 'application/json',
  text: JSON.stringify(value),
});

/** Concurrent requests for a page share one measurement. */
export function createKubeletPages(deps: KubeletPageDependencies): PrintKubeletPage {
  const { node, cores, view, clock, measureClaims } = deps;
  const sample = async (): Promise<NodeSample> => {
    const [machine, containers] = await Promise.all([deps.readMachine(), deps.readContainers()]);
    const atMs = Math.round(clock.wallMs());
    const bootedAtMs = atMs - deps.sinceBootMs();
    return { node, cores, atMs, bootedAtMs, machine, containers, pods: view.podsOnNode(node) };
  };
  const print: PrintKubeletPage = async (path) => {
    switch (path) {
      case '/healthz':
        return { contentType: 'text/plain; charset=utf-8', text: 'ok' };
      case '/pods':
        return jsonPage({
          kind: 'PodList',
          apiVersion: 'v1',
          metadata: {},
          items: view.podsOnNode(node),
        });
      case '/metrics':
        return metricsPage([...kubeletSeries(await sample()), ...(await measureClaims())]);
      case '/metrics/cadvisor':
        return metricsPage(cadvisorSeries(await sample()));
      case '/metrics/resource':
        return metricsPage(resourceSeries(await sample()));
      case '/stats/summary': {
        const [rates, claims] = await Promise.all([deps.usage.of([node]), measureClaims()]);
        return jsonPage(statsSummary(await sample(), rates.get(node), claims));
      }
    }
  };
  const printing = createSingleFlight<KubeletPage>();
  return (path) => printing(path, () => print(path));
}
