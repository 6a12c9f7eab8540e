// Writes received changes to this zone's store, in transactions as large as allowed, together with the stream cursor.

import { OPERATIONS_LIMIT, type Operation, type Store } from '../../../../consensus/index.ts';
import { unwrap, wait, type Clock } from '../../../../runtime/index.ts';
import type { Objects } from '../../../objects/objects.ts';
import { parseStoreKey } from '../../../objects/store/object-keys.ts';
import { namespaceOf } from '../../../objects/federation/mirrored-kinds.ts';
import { lockCompare, type DutyLock } from '../../duties/duty.ts';
import { BURST_BYTES, sizeOf } from '../../duties/plan-size.ts';
import { stepOf, type MirrorChange, type MirrorStep } from './mirror-step.ts';

export const MIRRORING_DUTY = 'following';

/** Space reserved in each transaction for the fence, the cursor, and what one Service may need. */
const RESERVED_OPERATIONS = 30;
/** The maximum number of attempts when a write conflicts with others. */
const TRIES_LIMIT = 20;
const PAUSE_MS = 20;

export interface MirrorWriterDependencies {
  readonly store: Store;
  readonly objects: Objects;
  readonly clock: Clock;
  readonly lock: DutyLock;
}

export interface Batch {
  /** The zone that published the changes. */
  readonly teller: string;
  readonly changes: readonly MirrorChange[];
  /** Operations to write with the last change, if anything is written at all. */
  readonly last: readonly Operation[];
  readonly isAdopting: (namespace: string) => boolean;
}

/** The changes that this zone cannot apply, with the reasons, by key. */
export type Refused = ReadonlyMap<string, string>;

export interface MirrorWriter {
  readonly changes: (batch: Batch) => Promise<Refused>;
  readonly records: (operations: readonly Operation[]) => Promise<void>;
}

interface Group {
  /** The number of changes in the group. */
  readonly count: number;
  readonly step: MirrorStep;
  readonly refused: Refused;
}

export function createMirrorWriter({
  store,
  objects,
  clock,
  lock,
}: MirrorWriterDependencies): MirrorWriter {
  const { view } = objects;

  /** As many changes from `at` on as fit into one transaction. */
  const group = ({ teller, changes, isAdopting }: Batch, at: number): Group => {
    const refused = new Map<string, string>();
    const step = {
      writes: [] as MirrorStep['writes'][number][],
      compare: [] as MirrorStep['compare'][number][],
      success: [] as Operation[],
    };
    let count = 0;
    for (const change of changes.slice(at)) {
      const key = parseStoreKey(change.key);
      const namespace = key === undefined ? '' : namespaceOf(key);
      const next = stepOf(
        {
          teller,
          view,
          records: store.view,
          nowMs: clock.wallMs(),
          isAdopting: isAdopting(namespace),
        },
        change,
      );
      if (typeof next === 'string') {
        refused.set(change.key, next);
        count += 1;
        continue;
      }
      const isLarge = next.writes.some(({ object }) => sizeOf(object) > BURST_BYTES);
      // Quotas and addresses are computed from committed objects, so such a change needs its own transaction.
      const isAlone =
        isLarge || next.isFirst === true || next.writes.length > 1 || next.compare.length > 0;
      const isEmpty = step.writes.length + step.success.length === 0;
      const size = (one: MirrorStep): number =>
        one.writes.length + Math.max(one.success.length, one.compare.length);
      const isFull = size(step) + size(next) > OPERATIONS_LIMIT - RESERVED_OPERATIONS;
      if (!isEmpty && (isAlone || isFull)) break;
      step.writes.push(...next.writes);
      step.compare.push(...next.compare);
      step.success.push(...next.success);
      if (next.isFirst !== true) count += 1;
      if (isAlone) break;
    }
    return { count, step, refused };
  };

  const write = (step: MirrorStep, last: readonly Operation[]) =>
    objects.write(
      step.writes,
      { compare: [lockCompare(lock), ...step.compare], success: [...step.success, ...last] },
      { type: 'duty', duty: MIRRORING_DUTY },
    );

  const records: MirrorWriter['records'] = async (operations) => {
    if (operations.length === 0) return;
    unwrap(await write({ writes: [], compare: [], success: [] }, operations));
  };

  const changes: MirrorWriter['changes'] = async (batch) => {
    const refused = new Map<string, string>();
    let at = 0;
    let tries = 0;
    let isCursorDue = false;
    while (at < batch.changes.length) {
      const { count, step, refused: others } = group(batch, at);
      const isLast = at + count >= batch.changes.length;
      if (step.writes.length + step.success.length > 0) {
        const written = await write(step, isLast ? batch.last : []);
        if (!written.ok) {
          const isOvertaken = ['conflict', 'not-found', 'already-exists'].includes(
            written.error.code,
          );
          tries += 1;
          if (!isOvertaken || tries > TRIES_LIMIT) throw written.error;
          await wait(clock, PAUSE_MS * tries);
          continue;
        }
        isCursorDue = !isLast;
      }
      others.forEach((why, key) => refused.set(key, why));
      at += count;
      tries = 0;
    }
    if (isCursorDue) await records(batch.last);
    return refused;
  };
  return { changes, records };
}
