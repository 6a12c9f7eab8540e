// Collects the resource usage of nodes and pods from their peers on demand, and caches it briefly.

import type { Mesh } from '../../../../mesh/index.ts';
import { createSingleFlight, formatAddress } from '../../../../runtime/index.ts';
import type { ActorRef, ActorSystem, Clock } from '../../../../runtime/index.ts';
import type { NodeUsage, UsageCollection } from '../../../objects/metrics/node-usage.ts';
import { FRESH_MS, usageProtocol } from './usage-actor.ts';
import { readUsageReport, type UsageReport } from './usage-report.ts';

/** The time limit for an answer, with a link that must be opened and a new sample. */
const REQUEST_TIMEOUT_MS = 3_000;
/** The most peers asked at once; in a large cluster most links must first be opened. */
const CONCURRENT_PEERS_LIMIT = 64;

export interface UsageCollectionDependencies {
  readonly system: Pick<ActorSystem, 'ask' | 'ref'>;
  readonly mesh: Pick<Mesh, 'memberNamed'>;
  readonly clock: Clock;
}

interface Question {
  readonly replyTo: ActorRef<UsageReport>;
  readonly type: 'usage';
}

export function createUsageCollection({
  system,
  mesh,
  clock,
}: UsageCollectionDependencies): UsageCollection {
  const known = new Map<string, { readonly untilMs: number; readonly usage: NodeUsage }>();
  const asking = createSingleFlight<NodeUsage | undefined>();

  const ask = async (node: string): Promise<NodeUsage | undefined> => {
    const member = mesh.memberNamed(node);
    if (member === undefined || member.status === 'dead') return undefined;
    const ref = system.ref<Question>(
      formatAddress({ peer: member.peer, path: usageProtocol.path }),
    );
    const response = await system.ask<Question, UsageReport>(
      ref,
      (replyTo) => ({ type: 'usage', replyTo }),
      REQUEST_TIMEOUT_MS,
    );
    const report = response.ok ? readUsageReport(response.value) : undefined;
    if (report === undefined) return undefined;
    const usage = nodeUsage(report, clock.wallMs() - report.ageMs);
    known.set(node, { untilMs: clock.monotonicMs() + FRESH_MS - report.ageMs, usage });
    return usage;
  };
  /** Concurrent callers share one request. */
  const usageOf = (node: string): Promise<NodeUsage | undefined> => {
    const cached = known.get(node);
    return cached === undefined ? asking(node, () => ask(node)) : Promise.resolve(cached.usage);
  };

  return {
    of: async (nodes) => {
      const nowMs = clock.monotonicMs();
      for (const [node, { untilMs }] of known) if (untilMs <= nowMs) known.delete(node);
      const found = new Map<string, NodeUsage>();
      const left = [...new Set(nodes)];
      const askInTurn = async (): Promise<void> => {
        for (let node = left.pop(); node !== undefined; node = left.pop()) {
          const usage = await usageOf(node);
          if (usage !== undefined) found.set(node, usage);
        }
      };
      await Promise.all(Array.from({ length: CONCURRENT_PEERS_LIMIT }, askInTurn));
      return found;
    },
  };
}

function nodeUsage({ windowMs, node, containers }: UsageReport, takenAtMs: number): NodeUsage {
  const pods = Map.groupBy(containers, (container) => container.podUid);
  return { takenAtMs, windowMs, node, pods };
}
