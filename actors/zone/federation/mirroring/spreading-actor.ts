// The duty that registers namespaces with a Placement in the charter, and removes them when the Placement is gone.

import { z } from 'zod';
import {
  epochKey,
  epochOf,
  prefixEnd,
  watchAlways,
  type Store,
  type WatchEvent,
} from '../../../../consensus/index.ts';
import { requestFromZone, type FederationLinks } from '../../../../mesh/index.ts';
import { failed, ok, SkeinError } from '../../../../runtime/index.ts';
import type { LoopDefinition, Result, StepContext } from '../../../../runtime/index.ts';
import { sameJson } from '../../../kinds/values/canonical-json.ts';
import type { Objects } from '../../../objects/objects.ts';
import {
  charterKey,
  charterOf,
  entryIn,
  ownZone,
  type CharterClient,
} from '../../../objects/federation/charter.ts';
import { RUNS_ONCE } from '../../../objects/federation/mirrored-kinds.ts';
import { originsPrefix, zonesPrefix } from '../../../objects/federation/record-prefixes.ts';
import { loopWork, type DutyDefinition } from '../../duties/duty.ts';
import { whileFederated } from '../while-federated.ts';
import type { ChangeStreamHeader } from './change-stream.ts';
import { droppedBy, spreadIn, planSpread } from './spreading.ts';

const SPREADING_DUTY = 'spreading';
/** The retry delay for a change that failed or waits for another zone. */
const RETRY_MS = 5_000;
const RESPONSE_TIMEOUT_MS = 2_000;

export interface SpreadingDependencies {
  readonly store: Store;
  readonly objects: Objects;
  readonly charter: CharterClient;
  readonly federation: Pick<FederationLinks, 'open'>;
}

/** A zone's replica counts determine when it may leave a namespace. */
const isCount = (key: string): boolean => key.startsWith(`${zonesPrefix}counts/`);

const endsOrigin = (type: string, key: string): boolean =>
  type === 'delete' && key.startsWith(originsPrefix);

/** Asks a mirroring zone whether it has removed the namespace, and which Raft log epoch of this zone it mirrors. */
async function askMirror(
  deps: SpreadingDependencies,
  zone: string,
  namespace: string,
  ctx: StepContext,
) {
  const ask: ChangeStreamHeader = { type: 'lacks', namespace };
  const responseSchema = z.object({ has: z.boolean(), epoch: z.number().optional() });
  const response = await requestFromZone(deps.federation, ctx.clock, {
    zone,
    service: 'follow',
    ask,
    answer: responseSchema,
    withinMs: RESPONSE_TIMEOUT_MS,
  });
  return response.ok ? response.value : undefined;
}

/**
 * After a restore the Placement may be outdated, so a zone is not dropped from the namespace until it mirrors the new
 * epoch.
 */
async function mayDrop(
  deps: SpreadingDependencies,
  zones: readonly string[],
  namespace: string,
  ctx: StepContext,
): Promise<boolean> {
  const { view } = deps.store;
  if (view.get(epochKey) === undefined) return true;
  const mirrors = await Promise.all(zones.map((zone) => askMirror(deps, zone, namespace, ctx)));
  const epoch = epochOf(view);
  return mirrors.every((mirror) => mirror !== undefined && (mirror.epoch ?? epoch) === epoch);
}

const OUTDATED = {
  ok: false,
  error: new SkeinError('conflict', 'the charter has changed meanwhile'),
} as const;

/** One step for one namespace. Resolves with true when there is more to do later. */
async function spread(
  deps: SpreadingDependencies,
  namespace: string,
  ctx: StepContext,
): Promise<Result<boolean>> {
  const { store, objects, charter } = deps;
  const step = planSpread(objects.view, store.view, namespace);
  if (step.type === 'done') return ok(false);
  const planned = entryIn(charterOf(store.view), namespace);
  if (step.type === 'wait') {
    const mirrors = await Promise.all(
      step.for.map((zone) => askMirror(deps, zone, namespace, ctx)),
    );
    if (!mirrors.every((mirror) => mirror?.has === true)) return ok(true);
  } else if (!(await mayDrop(deps, droppedBy(store.view, namespace, step), namespace, ctx))) {
    return ok(true);
  }
  const change = step.type === 'wait' ? ({ type: 'end' } as const) : step;
  const changed = await charter.change((base) => {
    const self = ownZone(store.view);
    if (self === undefined) return failed(new SkeinError('conflict', 'this zone has no name yet'));
    const known = entryIn(base, namespace);
    if (change.type !== 'refuse' && known !== undefined && known.home !== self) {
      const sentence = `the namespace ${namespace} already has the home zone ${known.home}`;
      return failed(new SkeinError('conflict', sentence));
    }
    // A move that has begun meanwhile may need a zone that the plan drops.
    if (!sameJson(known, planned)) return OUTDATED;
    return ok(spreadIn(base, namespace, self, change));
  });
  if (changed.ok) return ok(false);
  return changed.error === OUTDATED.error ? ok(true) : changed;
}

/** The namespaces that have a Placement or used to have one. */
function concerned({ store, objects }: SpreadingDependencies): readonly string[] {
  const placed = objects.view.list('Placement').map(({ metadata }) => metadata.namespace);
  return [...new Set([...placed, ...Object.keys(charterOf(store.view)?.namespaces ?? {})])];
}

async function spreadAll(deps: SpreadingDependencies, ctx: StepContext): Promise<boolean> {
  let isLeft = false;
  for (const namespace of concerned(deps)) {
    const done = await spread(deps, namespace, ctx);
    if (!done.ok)
      ctx.log.warn('failed to spread a namespace', { namespace, why: done.error.message });
    isLeft ||= !done.ok || done.value;
  }
  return isLeft;
}

const affectsSpread = ({ type, kv }: WatchEvent): boolean =>
  kv.key === charterKey || isCount(kv.key) || endsOrigin(type, kv.key);

const spreadingLoop = (deps: SpreadingDependencies): LoopDefinition => ({
  watch: ({ wake }) => [
    deps.objects.view.watch(['Placement', 'Namespace', 'PersistentVolumeClaim'], wake),
    // A leaving zone stays until its run-once workloads have finished or are deleted.
    deps.objects.view.watch([...RUNS_ONCE], ({ key }) => {
      if (entryIn(charterOf(deps.store.view), key.namespace)?.leaving !== undefined) wake();
    }),
    watchAlways(deps.store, zonesPrefix, prefixEnd(zonesPrefix), {
      events: (events) => {
        if (events.some(affectsSpread)) wake();
      },
      skipped: wake,
    }),
  ],
  step: async (ctx) => ((await spreadAll(deps, ctx)) ? RETRY_MS : undefined),
});

export const spreadingDuty = (deps: SpreadingDependencies): DutyDefinition => ({
  name: SPREADING_DUTY,
  writes: {},
  need: whileFederated(deps.store),
  spawn: loopWork(SPREADING_DUTY, () => spreadingLoop(deps)),
});
