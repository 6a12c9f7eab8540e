// Planted bugs: each leaves out one safety rule of geo-replicated volumes, by an edit of the compiled source at import.

import type { LoadHook } from 'node:module';
import type { Episode } from './geo-storm.ts';

export interface PlantedBug {
  readonly rule: string;
  readonly says: string;
  /** The end of a module's path, a text in it, and its replacement. */
  readonly edits: readonly (readonly [string, string, string])[];
  readonly episode: Episode;
  /** The guarantee that breaks with this seed. `run-storm.js` tries others. */
  readonly breaks: string;
  readonly seed: number;
}

export const plantedBugs: readonly PlantedBug[] = [
  {
    rule: 'deadline',
    says: 'writers are killed before their leases can expire',
    edits: [
      [
        'zone-fence.js',
        'return setDeadline(deps, deadline, pod)',
        'return Promise.resolve({ ok: true })',
      ],
    ],
    episode: 'partition',
    breaks: 'overlap',
    seed: 1,
  },
  {
    rule: 'expired',
    says: 'a voter supports a failover only while it has granted no lease',
    edits: [['writer-lease-server.js', 'hasWriterLease(view, request.namespace)', 'false']],
    episode: 'partition',
    breaks: 'overlap',
    seed: 1,
  },
  {
    rule: 'regranted',
    says: 'a voter refuses a failover if it has granted a lease since the evidence',
    edits: [['takeover-rule.js', 'grantedAt > freeAt', 'false']],
    episode: 'late takeover',
    breaks: 'overlap',
    seed: 1,
  },
  {
    rule: 'superseded',
    says: 'a voter that has accepted a takeover grants the old writers no lease',
    edits: [['writer-lease-server.js', 'newestCharters(store.view).every(', '[].every(']],
    episode: 'partial return',
    breaks: 'overlap',
    seed: 1,
  },
  {
    rule: 'confirmed',
    says: 'a standby relies only on deadlines that the writers have confirmed',
    edits: [['takeover-plan.js', 'one?.synced?.fence === fence.version', 'true']],
    episode: 'switch on',
    breaks: 'overlap',
    seed: 1,
  },
  {
    rule: 'final',
    says: 'a planned move waits for the snapshot after the writers have stopped',
    edits: [['primary-volume.js', '(await isInUse(deps, volume))', 'false']],
    episode: 'move',
    breaks: 'overlap',
    seed: 1,
  },
  {
    rule: 'age',
    says: 'the age of a snapshot counts from before it was requested',
    edits: [['standby-volume.js', '...offer, askedMs,', '...offer, askedMs: sinceBootMs(),']],
    episode: 'slow transfers',
    breaks: 'understated',
    seed: 1,
  },
  {
    rule: 'complete',
    says: 'a snapshot counts only once all of it has arrived',
    edits: [['standby-volume.js', 'unwrap(received);', 'if (!received.ok) return offer;']],
    episode: 'broken transfers',
    breaks: 'recovery',
    seed: 1,
  },
  {
    rule: 'limit',
    says: 'a failover is automatic only within maxDataLoss',
    edits: [
      ['takeover-plan.js', 'loss.fencedMs - loss.lostSinceMs <= fence.maxDataLossMs', 'true'],
    ],
    episode: 'broken transfers',
    breaks: 'limit',
    seed: 1,
  },
  {
    rule: 'extension',
    says: 'a peer extends its leases before a planned restart',
    edits: [['zone-fence.js', "await requestWithin(namespace, 'extend');", '']],
    episode: 'planned restart',
    breaks: 'restart',
    seed: 1,
  },
];

/** The module hook that plants the bug named by `SKEIN_WITHOUT_RULE`. */
export const load: LoadHook = async (url, context, nextLoad) => {
  const loaded = await nextLoad(url, context);
  const { edits = [] } =
    plantedBugs.find(({ rule }) => rule === process.env['SKEIN_WITHOUT_RULE']) ?? {};
  const [, text, replacement = ''] = edits.find(([file]) => url.endsWith(`/${file}`)) ?? [];
  if (text === undefined) return loaded;
  const source = Buffer.from(loaded.source as Uint8Array).toString();
  if (!source.includes(text)) throw new Error(`${url} does not contain ${text}`);
  return { ...loaded, source: source.replace(text, replacement) };
};
