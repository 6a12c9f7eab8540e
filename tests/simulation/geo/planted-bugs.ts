// Planted bugs: each leaves out one safety rule of geo-replicated volumes.

import type { SourceEdit } from '../source-edit.ts';
import type { Episode } from './geo-storm.ts';

export interface PlantedBug {
  readonly rule: string;
  readonly says: string;
  readonly edit: SourceEdit;
  readonly episode: Episode;
  /** The guarantee that breaks with this seed, or with one of the next. */
  readonly breaks: string;
  readonly seed: number;
}

export const plantedBugs: readonly PlantedBug[] = [
  {
    rule: 'deadline',
    says: 'writers are killed before their leases can expire',
    edit: [
      'zone-fence.js',
      'return setDeadline(deps, deadline, pod)',
      'return Promise.resolve({ ok: true })',
    ],
    episode: 'partition',
    breaks: 'overlap',
    seed: 1,
  },
  {
    rule: 'expired',
    says: 'a voter supports a failover only while it has granted no lease',
    edit: ['writer-lease-server.js', 'hasWriterLease(view, request.namespace)', 'false'],
    episode: 'partition',
    breaks: 'overlap',
    seed: 1,
  },
  {
    rule: 'regranted',
    says: 'a voter refuses a failover if it has granted a lease since the evidence',
    edit: ['takeover-rule.js', 'grantedAt > freeAt', 'false'],
    episode: 'late takeover',
    breaks: 'overlap',
    seed: 1,
  },
  {
    rule: 'superseded',
    says: 'a voter that has accepted a takeover grants the old writers no lease',
    edit: ['writer-lease-server.js', 'newestCharters(store.view).every(', '[].every('],
    episode: 'partial return',
    breaks: 'overlap',
    seed: 2,
  },
  {
    rule: 'confirmed',
    says: 'a standby relies only on deadlines that the writers have confirmed',
    edit: ['takeover-plan.js', 'one?.synced?.fence === automatic.version', 'true'],
    episode: 'switch on',
    breaks: 'overlap',
    seed: 1,
  },
  {
    rule: 'final',
    says: 'a planned move waits for the snapshot after the writers have stopped',
    edit: ['primary-volume.js', '(await isInUse(deps, volume))', 'false'],
    episode: 'move',
    breaks: 'understated',
    seed: 1,
  },
  {
    rule: 'age',
    says: 'the age of a snapshot counts from before it was requested',
    edit: ['standby-volume.js', '...offer, askedMs,', '...offer, askedMs: sinceBootMs(),'],
    episode: 'slow transfers',
    breaks: 'understated',
    seed: 1,
  },
  {
    rule: 'undated',
    says: "the primary's clock does not date the snapshot of a restarted standby",
    edit: ['takeover-plan.js', 'return UNKNOWN_SINCE_MS', 'return takenMsOf(statuses[0].snapshot)'],
    episode: 'restarted standby',
    breaks: 'understated',
    seed: 1,
  },
  {
    rule: 'complete',
    says: 'a snapshot counts only once all of it has arrived',
    edit: ['standby-volume.js', 'unwrap(received);', 'if (!received.ok) return offer;'],
    episode: 'broken transfers',
    breaks: 'recovery',
    seed: 1,
  },
  {
    rule: 'limit',
    says: 'a failover is automatic only within maxDataLoss',
    edit: [
      'takeover-plan.js',
      'loss.fencedMs - loss.lostSinceMs <= automatic.maxDataLossMs',
      'true',
    ],
    episode: 'broken transfers',
    breaks: 'limit',
    seed: 1,
  },
  {
    rule: 'extension',
    says: 'a peer extends its leases before a planned restart',
    edit: ['zone-fence.js', "await requestWithin(namespace, 'extend');", ''],
    episode: 'planned restart',
    breaks: 'restart',
    seed: 1,
  },
];
