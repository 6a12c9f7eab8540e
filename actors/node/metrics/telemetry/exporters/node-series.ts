// Metrics about this peer's Node object, under the names of kube-state-metrics. Pure.

import type { Stored } from '../../../../kinds/kinds.ts';
import type { MetricFamily } from '../peer/metric-family.ts';
import { amountsAsSamples } from './pod-series.ts';

export function nodeSeries({ metadata, spec, status }: Stored<'Node'>): readonly MetricFamily[] {
  const labels = { node: metadata.name };
  const { kernelVersion = '', osImage = '', kubeletVersion = '' } = status?.nodeInfo ?? {};
  const gauge = (name: string, help: string, samples: MetricFamily['samples']): MetricFamily => ({
    name: `kube_node_${name}`,
    help,
    type: 'gauge',
    samples,
  });
  return [
    gauge('info', 'Information about the node; always 1.', [
      {
        labels: {
          ...labels,
          kernel_version: kernelVersion,
          os_image: osImage,
          kubelet_version: kubeletVersion,
        },
        value: 1,
      },
    ]),
    gauge('spec_unschedulable', 'Whether the node is cordoned.', [
      { labels, value: spec?.unschedulable === true ? 1 : 0 },
    ]),
    gauge(
      'status_condition',
      'Whether the condition has this value.',
      (status?.conditions ?? []).flatMap(({ type, status: present }) =>
        ['True', 'False', 'Unknown'].map((one) => ({
          labels: { ...labels, condition: type, status: one.toLowerCase() },
          value: one === present ? 1 : 0,
        })),
      ),
    ),
    gauge(
      'status_capacity',
      'Resource capacity of the node.',
      amountsAsSamples(status?.capacity, labels),
    ),
    gauge(
      'status_allocatable',
      'Resources of the node that pods can request.',
      amountsAsSamples(status?.allocatable, labels),
    ),
  ];
}
