// The duty that runs the checks of `skein doctor` periodically, and turns lasting faults into alerts.

import type { Store } from '../../../consensus/index.ts';
import { asSkeinError, SkeinError, type LoopDefinition } from '../../../runtime/index.ts';
import { isNodeReady } from '../../kinds/core/node-status.ts';
import type { Objects } from '../../objects/objects.ts';
import { inNameOf } from '../../objects/store/object-store.ts';
import type { DutyDefinition, DutyLock } from '../duties/duty.ts';
import { lockCompare, loopWork } from '../duties/duty.ts';
import { hasReceivers } from './alert-controller.ts';
import { firingIn } from './alert.ts';
import { findingWrites, nextExaminationMs, seenAfter, seenBefore } from './finding-alerts.ts';
import type { Findings } from './finding-alerts.ts';

export const EXAMINATION_DUTY = 'alert-examination';

/** Each examination queries every machine, which costs each some tenths of a second of CPU. */
const EXAMINATION_INTERVAL_MS = 300_000;
/** The delay after a machine has joined or left, so that links and probes have settled. */
const SETTLE_MS = 30_000;
const RETRY_MS = 10_000;
/** The maximum number of writes in one transaction. */
const WRITES_LIMIT = 50;

export type Examine = () => Promise<Findings>;

interface ExaminationArguments {
  readonly store: Pick<Store, 'transact' | 'view'>;
  readonly objects: Pick<Objects, 'view'>;
  readonly examine: Examine;
  readonly lock: DutyLock;
}

const isReady = (node: object | undefined): boolean => node !== undefined && isNodeReady(node);

function examinationLoop({ store, objects, examine, lock }: ExaminationArguments): LoopDefinition {
  let seen = seenBefore(firingIn(store.view));
  return {
    startAfterMs: SETTLE_MS,
    watch: ({ debounce }) => [
      objects.view.watch(['Node'], ({ object, previous }) => {
        if (isReady(object) !== isReady(previous)) debounce(SETTLE_MS);
      }),
    ],
    step: async ({ clock, log }) => {
      const found = await examine().catch(asSkeinError);
      if (found instanceof SkeinError) {
        log.warn('failed to run the doctor checks', { why: found.message });
        return EXAMINATION_INTERVAL_MS;
      }
      const nowMs = clock.wallMs();
      const findings = hasReceivers(objects.view) ? found : { findings: [], absent: [] };
      const firing = firingIn(store.view);
      seen = seenAfter(seen, findings, firing, nowMs);
      const delayMs = nextExaminationMs(seen, nowMs, EXAMINATION_INTERVAL_MS);
      // Writes beyond the limit are made after the next round of checks.
      const success = findingWrites(seen, firing, nowMs).slice(0, WRITES_LIMIT);
      if (success.length === 0) return delayMs;
      const behalf = inNameOf({ type: 'duty', duty: EXAMINATION_DUTY });
      const written = await store.transact({ compare: [lockCompare(lock)], success }, behalf);
      if (written.ok) return delayMs;
      log.warn('failed to write alerts', { why: written.error.message });
      return RETRY_MS;
    },
  };
}

export const examinationDuty = (
  store: Store,
  objects: Pick<Objects, 'view'>,
  examine: Examine,
): DutyDefinition => ({
  name: EXAMINATION_DUTY,
  writes: {},
  need: {
    exists: () => hasReceivers(objects.view),
    watch: (changed) => objects.view.watch(['AlertReceiver'], changed),
  },
  spawn: loopWork(EXAMINATION_DUTY, (lock) => examinationLoop({ store, objects, examine, lock })),
});
