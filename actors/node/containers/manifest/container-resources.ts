// Computes a container's resource limits and CPU shares from its manifest. Pure.

import type { Container } from 'kubernetes-types/core/v1.d.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { isComposePod } from '../../../kinds/pod/compose-pod.ts';
import { podLevelResources, podRequests } from '../../../kinds/pod/pod-requests.ts';
import { qosClassOf } from '../../../kinds/pod/pod-status.ts';
import { quantityMillis, quantityUnits } from '../../../values/quantity.ts';
import type { ContainerResources } from '../driver/container-config.ts';
import type { PodLimits } from '../driver/pod-config.ts';

/** The machine's memory, which is needed to compute OOM scores. */
export interface NodeMemory {
  /** The whole memory, not only the part for pods. */
  readonly memoryBytes: number;
}

const CPU_PERIOD_US = 100_000;
/** The smallest quota that the kernel accepts. */
const MIN_QUOTA_US = 1_000;
const SHARES_OF_A_CORE = 1_024;
const MIN_SHARES = 2;
const SHARES_LIMIT = 262_144;

/** Guaranteed containers are killed last, after the machine's own programs. */
const OOM_GUARANTEED = -997;
const OOM_BEST_EFFORT = 1_000;

/** A pod-level limit applies to containers without a limit of their own. */
export function resourcesOf(
  pod: Stored<'Pod'>,
  container: Container,
  node: NodeMemory,
): ContainerResources {
  const limits = { ...podLevelResources(pod.spec)?.limits, ...container.resources?.limits };
  const { requests } = container.resources ?? {};
  const cpuShares = sharesOf(quantityMillis(requests?.['cpu'] ?? limits['cpu']));
  return {
    // Older JVMs derive the number of processors from any weight but the default. The pod's own weight still applies.
    ...(!isComposePod(pod) && { cpuShares }),
    ...cgroupLimitsOf(limits),
    oomScoreAdjust: oomScoreAdjustOf(pod, container, node),
  };
}

function cgroupLimitsOf(limits: Readonly<Record<string, string>> = {}): PodLimits {
  const cpuLimit = quantityMillis(limits['cpu']);
  const memoryLimitBytes = quantityUnits(limits['memory']);
  return {
    ...(cpuLimit > 0 && { cpuQuotaUs: quotaOf(cpuLimit), cpuPeriodUs: CPU_PERIOD_US }),
    ...(memoryLimitBytes > 0 && { memoryLimitBytes }),
  };
}

/** The pod-level limits, which its containers share. A pod with an overhead, as for a VM, needs more than these. */
export const podLimitsOf = ({ spec }: Stored<'Pod'>): PodLimits =>
  spec?.overhead === undefined ? cgroupLimitsOf(podLevelResources(spec)?.limits) : {};

/** The pod's CPU weight, which matters under CPU contention. */
export const podSharesOf = (pod: Stored<'Pod'>): number => sharesOf(podRequests(pod).cpuMillis);

const sharesOf = (cpuMillis: number): number =>
  Math.min(SHARES_LIMIT, Math.max(MIN_SHARES, Math.floor((cpuMillis * SHARES_OF_A_CORE) / 1_000)));

const quotaOf = (cpuMillis: number): number =>
  Math.max(MIN_QUOTA_US, Math.floor((cpuMillis * CPU_PERIOD_US) / 1_000));

/** When memory runs out, a Burstable container is killed later the more of the machine's memory it requested. */
function oomScoreAdjustOf(
  pod: Stored<'Pod'>,
  container: Container,
  { memoryBytes }: NodeMemory,
): number {
  if (pod.spec?.priorityClassName === 'system-node-critical') return OOM_GUARANTEED;
  switch (qosClassOf(pod)) {
    case 'Guaranteed':
      return OOM_GUARANTEED;
    case 'BestEffort':
      return OOM_BEST_EFFORT;
    case 'Burstable': {
      const share = (1_000 * memoryRequest(pod, container)) / memoryBytes;
      const score = Math.floor(1_000 - share);
      return Math.min(Math.max(1_000 + OOM_GUARANTEED, score), OOM_BEST_EFFORT - 1);
    }
  }
}

/** A sidecar must not be killed before the containers that it serves, however little it requested. */
function memoryRequest({ spec }: Stored<'Pod'>, container: Container): number {
  const own = memoryRequestOf(container);
  const isSidecar = spec?.initContainers?.some(
    ({ name, restartPolicy }) => name === container.name && restartPolicy === 'Always',
  );
  if (isSidecar !== true) return own;
  return Math.max(own, Math.min(...(spec?.containers ?? []).map(memoryRequestOf)));
}

const memoryRequestOf = ({ resources }: Container): number =>
  quantityUnits(resources?.requests?.['memory'] ?? resources?.limits?.['memory']);
