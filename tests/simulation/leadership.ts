// Checks leadership and duties during a simulation: one leader per term, and only a brief overlap between holders of a
// duty.

import { VOLUME_REPLICAS_DUTY } from '../../actors/objects/storage/replica-decisions.ts';
import type { Peer } from '../../actors/peer/peer.ts';
import type { StoreStatus } from '../../consensus/index.ts';
import type { Cluster, Life, Member } from './cluster.ts';

export interface Leadership {
  /** Every duty that anybody ever held. */
  readonly duties: () => ReadonlySet<string>;
  /** Leaders that were seen, one a term. */
  readonly terms: () => number;
}

/**
 * The longest overlap of two holders in ms, including drift and latency. The leader ends the duties of a peer that it
 * considers dead, but a peer that is only partitioned keeps working, fenced, until its lease expires.
 */
const usualOverlapMs = 6_000;
/** Leases grow once a peer has reported lag. */
const laggingOverlapMs = 61_000;

interface Tenure {
  readonly member: Member;
  readonly life: Life;
  readonly fence: number;
}

export function watchLeadership(cluster: Cluster, wrong: (what: string) => void): Leadership {
  const leaders = new Map<number, string>();
  const tenures = new Map<string, readonly Tenure[]>();

  const inspect = (member: Member, { role, term, leader }: StoreStatus): void => {
    const led = role === 'leader' ? member.name : leader;
    if (led === undefined) return;
    const known = leaders.get(term);
    if (known === undefined) leaders.set(term, led);
    else if (known !== led) wrong(`term ${term} has two leaders: ${known} and ${led}`);
  };
  cluster.onUp((member, { store }: Peer) => {
    inspect(member, store.status());
    store.onStatus((status) => inspect(member, status));
  });

  // A peer whose actors have stopped may still wait for a slow disk.
  const isWorking = ({ member, life }: Tenure): boolean =>
    member.life === life &&
    life.host.status() === 'running' &&
    life.peer?.system.counters().living !== 0;

  let hasLagged = false;
  cluster.onLine((member, _level, message, { duty, fence, lagMs }) => {
    hasLagged ||= lagMs !== undefined;
    const overlapMs = hasLagged ? laggingOverlapMs : usualOverlapMs;
    if (typeof duty !== 'string' || member.life === undefined) return;
    const held = (tenures.get(duty) ?? []).filter((each) => each.life === each.member.life);
    tenures.set(duty, held);
    const isOwn = (each: Tenure): boolean => each.member === member;
    if (message === 'duty released')
      tenures.set(
        duty,
        held.filter((each) => !isOwn(each)),
      );
    if (message !== 'duty taken' || typeof fence !== 'number') return;
    const others = held.filter((each) => !isOwn(each));
    tenures.set(duty, [...others, { member, life: member.life, fence }]);
    if (others.some((each) => each.fence >= fence)) wrong(`duty ${duty} is fenced backwards`);
    cluster.simulation.schedule(overlapMs, () => {
      for (const each of others) {
        // A holder that was frozen meanwhile finds out when it resumes, and cannot have done any work.
        const isThere = tenures.get(duty)?.includes(each) === true;
        const wasAwake = cluster.simulation.nowMs() - (each.life.wokenAtMs ?? 0) > overlapMs;
        if (isThere && isWorking(each) && wasAwake) {
          wrong(`duty ${duty}: ${each.member.name} works on, ${member.name} has taken it`);
        }
      }
    });
  });

  // Without replicated volumes, a peer that has restarted sees no need for this duty.
  const duties = () => new Set([...tenures.keys()].filter((duty) => duty !== VOLUME_REPLICAS_DUTY));
  return { duties, terms: () => leaders.size };
}
