// Translates a manifest's resources into cgroup settings and OOM scores.

import assert from 'node:assert/strict';
import { describe, it } from 'mocha';
import type { Container, PodSpec } from 'kubernetes-types/core/v1.d.ts';
import {
  podSharesOf,
  resourcesOf,
} from '../../../../actors/node/containers/manifest/container-resources.ts';
import {
  cgroupParentOf,
  systemdPathOf,
  systemdSliceOf,
} from '../../../../actors/node/containers/manifest/pod-cgroup.ts';
import type { Stored } from '../../../../actors/kinds/kinds.ts';

const GIB = 1024 ** 3;
const node = { memoryBytes: 16 * GIB };

const podWith = (containers: readonly Container[], spec: Partial<PodSpec> = {}): Stored<'Pod'> => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'web', namespace: 'shop', uid: 'u1' },
  spec: { containers: [...containers], ...spec },
});

const asking = (
  name: string,
  requests?: Record<string, string>,
  limits?: Record<string, string>,
): Container => ({
  name,
  resources: { ...(requests && { requests }), ...(limits && { limits }) },
});

describe('resources of a container', () => {
  it('gives a container without requests the lowest CPU shares and the highest OOM score', () => {
    const container = asking('main');
    assert.deepEqual(resourcesOf(podWith([container]), container, node), {
      cpuShares: 2,
      oomScoreAdjust: 1_000,
    });
  });

  it("leaves the kernel's default weight to the container of a Compose service", () => {
    const container = asking('main', { cpu: '250m' });
    const plain = podWith([container]);
    const labels = { 'skein.dev/compose-project': 'shop' };
    const pod = { ...plain, metadata: { ...plain.metadata, labels } };
    assert.equal(resourcesOf(pod, container, node).cpuShares, undefined);
    assert.equal(podSharesOf(pod), 256);
  });

  it('turns requests into shares and limits into quota and memory', () => {
    const container = asking(
      'main',
      { cpu: '250m', memory: '4Gi' },
      { cpu: '1500m', memory: '8Gi' },
    );
    assert.deepEqual(resourcesOf(podWith([container]), container, node), {
      cpuShares: 256,
      cpuQuotaUs: 150_000,
      cpuPeriodUs: 100_000,
      memoryLimitBytes: 8 * GIB,
      oomScoreAdjust: 750,
    });
  });

  it('uses the limit for a missing request, and respects the minimum CFS quota', () => {
    const container = asking('main', undefined, { cpu: '5m' });
    const { cpuShares, cpuQuotaUs } = resourcesOf(podWith([container]), container, node);
    assert.deepEqual([cpuShares, cpuQuotaUs], [5, 1_000]);
  });

  it('keeps the score of Burstable containers between Guaranteed and BestEffort', () => {
    const scoreOf = (memory: string): number | undefined => {
      const container = asking('main', { memory });
      return resourcesOf(podWith([container]), container, node).oomScoreAdjust;
    };
    assert.deepEqual(['1Mi', '8Gi', '16Gi', '64Gi'].map(scoreOf), [999, 500, 3, 3]);
  });

  it('protects Guaranteed and node-critical pods from the OOM killer', () => {
    const amounts = { cpu: '1', memory: '1Gi' };
    const guaranteed = asking('main', amounts, amounts);
    assert.equal(resourcesOf(podWith([guaranteed]), guaranteed, node).oomScoreAdjust, -997);
    const critical = asking('main');
    const pod = podWith([critical], { priorityClassName: 'system-node-critical' });
    assert.equal(resourcesOf(pod, critical, node).oomScoreAdjust, -997);
  });

  it('does not have a sidecar killed before the containers it serves', () => {
    const sidecar = { ...asking('proxy'), restartPolicy: 'Always' };
    const pod = podWith([asking('main', { memory: '4Gi' })], { initContainers: [sidecar] });
    assert.equal(resourcesOf(pod, sidecar, node).oomScoreAdjust, 750);
  });

  it('applies the limits of the pod to a container that has none', () => {
    const container = asking('main');
    const resources = { limits: { memory: '1Gi', cpu: '1' } };
    const pod = podWith([container], { resources } as Partial<PodSpec>);
    const { memoryLimitBytes, cpuQuotaUs, oomScoreAdjust } = resourcesOf(pod, container, node);
    assert.deepEqual([memoryLimitBytes, cpuQuotaUs, oomScoreAdjust], [GIB, 100_000, -997]);
  });
});

describe('cgroup of a pod', () => {
  it('is a sibling of those of other pods, weighted by the requests of its containers', () => {
    const core = asking('a', { cpu: '1' });
    const half = asking('b', { cpu: '500m' });
    assert.equal(cgroupParentOf(podWith([core])), '/skein/podu1');
    assert.equal(podSharesOf(podWith([core, half])), 1_536);
    assert.equal(podSharesOf(podWith([asking('a')])), 2);
  });

  it('is a slice with the systemd cgroup driver', () => {
    assert.equal(systemdSliceOf('/skein/pod1-2/a'), 'skein-pod1_2-a.slice');
    assert.equal(systemdPathOf('/skein/pod1-2'), '/skein.slice/skein-pod1_2.slice');
  });
});
