// Planted bugs that lose a claim's data or disturb an operation. Each removes all guards against one fault, which the owner must then find.

import type { SourceEdit } from '../source-edit.ts';

export interface PlantedBug {
  readonly name: string;
  readonly says: string;
  readonly edits: readonly SourceEdit[];
  /** A seed whose generated sequence fails with the bug. After a change of the generator, search for another. */
  readonly seed: number;
  /** Whether it takes the owner of a project to find it. */
  readonly isOfProject?: true;
}

/** A zone other than the home zone deletes its mirror of a claim together with a standby. */
const MIRROR_DELETES_CLAIM: SourceEdit = [
  'standby-release.js',
  'if (!isShared)',
  'if (!isShared || !spreadOf(records, claim.metadata.namespace).isHome)',
];

export const PLANTED_BUGS: readonly PlantedBug[] = [
  {
    name: 'standby-deletes-claim',
    says: 'a zone that drops its standby deletes the shared claim',
    edits: [
      ['standby-release.js', 'if (!isShared)', 'if (true)'],
      ['deletion-records.js', 'CASCADING_DUTIES.includes(behalf.duty)', 'true'],
    ],
    seed: 27,
  },
  {
    name: 'replayed-deletion',
    says: 'a returning home zone replays the deletion of its own mirror of a claim',
    edits: [
      MIRROR_DELETES_CLAIM,
      ['unreplicated-writes.js', ' && isRecorded(kv)', ''],
      ['mirroring/write-replay.js', 'zoneThatUses(view, records, key)', 'undefined'],
    ],
    seed: 38,
  },
  {
    name: 'incomplete-mirror',
    says: 'a mirror that lacks a claim becomes the home zone, and the other zones delete the claim',
    edits: [
      MIRROR_DELETES_CLAIM,
      ['subscriber.js', "isInSync && key.kind !== 'Job'", 'false'],
      ['missing-objects.js', 'isRecorded || isEnding(mirror.object)', 'true'],
    ],
    seed: 8,
  },
  {
    name: 'spread-ends-during-move',
    says: 'a spread ends although its volumes are moving to another zone',
    edits: [
      ['mirroring/spreading.js', 'zone === shared.writers?.move?.to ||', ''],
      [
        'mirroring/spreading.js',
        'originalsReport.read(records, zone, namespace) !== undefined ||',
        '',
      ],
      [
        'mirroring/spreading.js',
        'shared.writers === undefined',
        '(shared.writers?.zone ?? self) === self',
      ],
      ['spreading-actor.js', '!sameJson(known, planned)', 'false'],
      ['primary-plan.js', 'isSpreadEnding(facts) &&', 'false &&'],
    ],
    seed: 129,
  },
  {
    name: 'database-stops-first',
    says: 'a reboot stops the database, and then waits for other pods',
    edits: [
      ['drain-plan.js', 'move.evicted ?? []', '[...(move.evicted ?? []), ...(move.stuck ?? [])]'],
    ],
    seed: 159,
    isOfProject: true,
  },
  {
    name: 'daemonset-blocks-removal',
    says: 'the removal of a machine waits for the pods of a DaemonSet',
    edits: [
      [
        'drain-plan.js',
        '.find(isMoveHolder)',
        ".find((pod) => isMoveHolder(pod) || (maintenance.spec.type === 'leave' && isOfMachine(pod)))",
      ],
    ],
    seed: 32,
    isOfProject: true,
  },
  {
    name: 'rollback-is-lost',
    says: 'a repeated deployment takes the broken version for the previous one',
    edits: [['failed-rollout.js', 'recorded.find(', '[].find(']],
    seed: 74,
    isOfProject: true,
  },
  {
    name: 'outage-blocks-deployment',
    says: 'nothing can be deployed while a zone is down',
    edits: [['deploy/protection.js', 'survival.storedGoal === survive &&', 'false &&']],
    seed: 57,
    isOfProject: true,
  },
];
