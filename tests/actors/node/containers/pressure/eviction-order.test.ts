// Eviction order: which pods go first, with which message, and which are never evicted.

import assert from 'node:assert/strict';
import { describe, it } from 'mocha';
import * as fc from 'fast-check';
import { shortageMessage } from '../../../../../actors/node/containers/pressure/eviction-message.ts';
import {
  evictionOrder,
  isCritical,
  usedBy,
  type UsingPod,
} from '../../../../../actors/node/containers/pressure/eviction-order.ts';
import { storageExcess } from '../../../../../actors/node/containers/pressure/storage-limits.ts';
import type { Stored } from '../../../../../actors/kinds/kinds.ts';
import { podRequests } from '../../../../../actors/kinds/pod/pod-requests.ts';
import { qosClassOf } from '../../../../../actors/kinds/pod/pod-status.ts';
import { asStored } from '../../../../stored-objects.ts';

const MIB = 1024 ** 2;

interface Traits {
  readonly name: string;
  readonly usedMib: number;
  readonly requestMib?: number;
  readonly limitMib?: number;
  readonly priority?: number;
}

function using({ name, usedMib, requestMib, limitMib, priority = 0 }: Traits): UsingPod {
  const asked = (mib: number | undefined) =>
    mib === undefined ? undefined : { memory: `${mib}Mi`, cpu: '100m' };
  const resources = {
    ...(requestMib !== undefined && { requests: asked(requestMib)! }),
    ...(limitMib !== undefined && { limits: asked(limitMib)! }),
  };
  const pod: Stored<'Pod'> = asStored({
    metadata: { name, uid: name },
    spec: { priority, containers: [{ name: 'main', resources }] },
  });
  const usage = { podUid: name, name: 'main', cpuMs: 0, memoryBytes: usedMib * MIB };
  return { pod, containers: [usage], sharedBytes: 0 };
}

const namesOf = (pods: readonly UsingPod[]): readonly unknown[] =>
  pods.map(({ pod }) => pod.metadata?.name);

describe('the order of eviction', () => {
  it('is BestEffort, Burstable above its request, then the rest, by usage above the request', () => {
    const order = evictionOrder(
      [
        using({ name: 'guaranteed', usedMib: 900, requestMib: 1_000, limitMib: 1_000 }),
        using({ name: 'modest', usedMib: 50, requestMib: 100 }),
        using({ name: 'greedy', usedMib: 400, requestMib: 100 }),
        using({ name: 'best-effort', usedMib: 500 }),
        using({ name: 'idle', usedMib: 0 }),
      ],
      'memory',
    );
    assert.deepEqual(namesOf(order), ['best-effort', 'greedy', 'modest', 'guaranteed']);
  });

  it('ranks priority above size, and ranks by process count under PID pressure', () => {
    const pods = [
      using({ name: 'important', usedMib: 900, priority: 10 }),
      using({ name: 'usual', usedMib: 10 }),
    ];
    assert.deepEqual(namesOf(evictionOrder(pods, 'memory')), ['usual', 'important']);
    const many = pods.map((one, i) => ({
      ...one,
      containers: one.containers.map((container) => ({ ...container, pids: 5 + i })),
    }));
    assert.deepEqual(namesOf(evictionOrder(many, 'pids')), ['usual', 'important']);
  });

  const traits = fc.record({
    usedMib: fc.integer({ min: 0, max: 2_000 }),
    requestMib: fc.option(fc.integer({ min: 1, max: 1_000 }), { nil: undefined }),
    priority: fc.constantFrom(-5, 0, 100, 2_000_000_000),
    isGuaranteed: fc.boolean(),
  });

  it('holds for any pods: none within its request goes before one above it, and no critical pod is evicted', async () => {
    await fc.assert(
      fc.property(fc.array(traits, { maxLength: 20 }), fc.context(), (all, ctx) => {
        const pods = all.map(({ usedMib, requestMib, priority, isGuaranteed }, i) =>
          using({
            name: `p${i}`,
            // The kernel holds them to their limit.
            usedMib: isGuaranteed ? Math.min(usedMib, requestMib ?? usedMib) : usedMib,
            priority,
            ...(requestMib !== undefined && { requestMib }),
            ...(isGuaranteed && requestMib !== undefined && { limitMib: requestMib }),
          }),
        );
        const order = evictionOrder(pods, 'memory');
        ctx.log(namesOf(order).join());
        const beyond = ({ pod, containers }: UsingPod): number =>
          usedBy(containers[0]!, 'memory') - podRequests(pod).memoryBytes;
        for (const [i, one] of order.entries()) {
          assert.ok(!isCritical(one.pod));
          const next = order[i + 1];
          if (next === undefined) continue;
          if (beyond(next) > 0) {
            assert.ok(beyond(one) > 0);
            assert.notEqual(qosClassOf(one.pod), 'Guaranteed');
          }
          if (beyond(one) > 0 === beyond(next) > 0) {
            const [a, b] = [one.pod.spec!.priority!, next.pod.spec!.priority!];
            assert.ok(a < b || (a === b && beyond(one) >= beyond(next)));
          }
        }
        const staying = pods.filter((one) => !order.includes(one));
        assert.ok(
          staying.every(
            ({ pod, containers }) => isCritical(pod) || containers[0]!.memoryBytes === 0,
          ),
        );
      }),
    );
  });
});

describe('the message of an evicted pod', () => {
  it('names the resource, the threshold and the containers above their request', () => {
    const shortage = {
      threshold: { signal: 'memory.available', amount: 100 * MIB, graceMs: 0 },
      least: 100 * MIB,
      reading: { available: 64 * MIB, capacity: 1_000 * MIB },
    } as const;
    assert.equal(
      shortageMessage(shortage, using({ name: 'web', usedMib: 300, requestMib: 200 })),
      'The node was low on resource: memory. Threshold quantity: 100Mi, available: 64Mi. ' +
        'Container main was using 300Mi, request is 200Mi, has larger consumption of memory. ',
    );
  });
});

describe('local storage limits', () => {
  const pod = (limits: readonly (string | undefined)[]): Stored<'Pod'> =>
    asStored({
      metadata: { name: 'web', uid: 'u' },
      spec: {
        containers: limits.map((limit, i) => ({
          name: `c${i}`,
          ...(limit !== undefined && { resources: { limits: { 'ephemeral-storage': limit } } }),
        })),
      },
    });
  const written = (name: string, mib: number) => ({
    podUid: 'u',
    name,
    cpuMs: 0,
    memoryBytes: 0,
    diskBytes: mib * MIB,
  });
  const cache = (mib: number, limitMib?: number) => ({
    name: 'cache',
    bytes: mib * MIB,
    sizeLimitBytes: limitMib === undefined ? undefined : limitMib * MIB,
  });

  it('are those of a volume, of the pod, and of each container', () => {
    const none = { volumes: [], otherBytes: 0 };
    const half = pod(['10Mi', undefined]);
    const both = pod(['10Mi', '10Mi']);
    assert.equal(
      storageExcess(half, [], { volumes: [cache(6, 5)], otherBytes: 0 }),
      'Usage of EmptyDir volume "cache" exceeds the limit "5Mi". ',
    );
    assert.equal(
      storageExcess(both, [written('c0', 9), written('c1', 9)], {
        volumes: [],
        otherBytes: 3 * MIB,
      }),
      'Pod ephemeral local storage usage exceeds the total limit of containers 20Mi. ',
    );
    assert.equal(
      storageExcess(half, [written('c0', 11), written('c1', 99)], none),
      'Container c0 exceeded its local ephemeral storage limit "10Mi". ',
    );
    assert.equal(storageExcess(both, [written('c0', 10), written('c1', 10)], none), undefined);
    assert.equal(storageExcess(half, [written('c0', 10), written('c1', 99)], none), undefined);
    assert.equal(storageExcess(half, [], { volumes: [cache(999)], otherBytes: 0 }), undefined);
  });
});
