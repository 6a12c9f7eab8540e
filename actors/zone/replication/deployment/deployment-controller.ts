// The Deployment controller: moves ReplicaSets towards the template and size, one safe step at a time.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import type { Store, StoreView } from '../../../../consensus/index.ts';
import type { Controller, Moment, Note, Plan } from '../../duties/controller.ts';
import {
  keysSelecting,
  NO_PLAN,
  parseWorkKey,
  workKey,
  workKeys,
} from '../../duties/controller.ts';
import { controllerOf } from '../../../kinds/meta/meta.ts';
import { controllerReference } from '../../../kinds/meta/owner-reference.ts';
import type { ObjectChange, ObjectView, ObjectWrite } from '../../../objects/objects.ts';
import { sameJson } from '../../../kinds/values/canonical-json.ts';
import { candidatesOf, claim } from '../ownership.ts';
import { withReadyElsewhere } from '../remote-readiness.ts';
import { isPodActive, isPodReady, isPodTerminal } from '../../../kinds/pod/pod-status.ts';
import { updateOwnCounts } from '../../../objects/federation/zone-records.ts';
import { partOfBudget, rolloutBudget, type Budget } from './budget.ts';
import { countsHere, deadlineInMs, deploymentStatus } from './deployment-status.ts';
import { proportionalScale } from './proportional-scale.ts';
import {
  byAge,
  currentAnnotations,
  currentSet,
  newReplicaSet,
  REVISION,
  sizeAnnotations,
  sizedFor,
} from './revisions.ts';
import { rollingStep, type NextSizes, type SetSize } from './rolling-update.ts';
import { partOf, spreadName, watchDistribution, type ZonePart } from './spread-deployment.ts';
import { templateHash } from './template-hash.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { recreatesPods } from '../../../kinds/apps/lone-writer.ts';

const DEFAULT_HISTORY_LIMIT = 10;

/** The state of a Deployment and its ReplicaSets. */
interface Rollout {
  readonly deployment: Stored<'Deployment'>;
  /** This zone's share of a Deployment that several zones run; undefined if only this zone has the Deployment. */
  readonly part: ZonePart | undefined;
  /** This zone's rollout limits (maxSurge and maxUnavailable). */
  readonly budget: Budget;
  readonly current: Stored<'ReplicaSet'> | undefined;
  /** The old ReplicaSets, oldest first. */
  readonly old: readonly Stored<'ReplicaSet'>[];
  readonly view: ObjectView;
  readonly moment: Moment;
}

const sizeOf = (set: Stored<'ReplicaSet'>): SetSize => ({
  name: set.metadata.name,
  wanted: set.spec?.replicas ?? 1,
  existing: set.status?.replicas ?? 0,
  available: set.status?.availableReplicas ?? 0,
});

/** Whether pods of an old set may still run, for which Recreate has to wait. */
function hasOldPods({ view, old, part }: Rollout): boolean {
  if (part?.hasOldElsewhere === true) return true;
  return old.some((set) =>
    view.listOwnedBy('Pod', set.metadata.uid).some((pod) => !isPodTerminal(pod)),
  );
}

/** The new sizes when only the desired number of pods has changed; undefined when it has not. */
function rescaled({ budget, current, old }: Rollout): NextSizes | undefined {
  const sets = current === undefined ? old : [...old, current];
  const isChanged = sets.some((set) => {
    const last = sizedFor(set);
    return (set.spec?.replicas ?? 1) > 0 && last !== undefined && last !== budget.desired;
  });
  return isChanged ? proportionalScale(budget, sets.map(sizeOf)) : undefined;
}

function recreated(rollout: Rollout): NextSizes {
  const { budget, current, old } = rollout;
  const next = new Map<string, number>();
  for (const set of old.map(sizeOf)) if (set.wanted > 0) next.set(set.name, 0);
  if (next.size > 0 || current === undefined || hasOldPods(rollout)) return next;
  const { name, wanted } = sizeOf(current);
  return wanted === budget.desired ? next : next.set(name, budget.desired);
}

function nextSizes(rollout: Rollout): NextSizes {
  const { deployment, budget, current, old } = rollout;
  const scaled = rescaled(rollout);
  if (scaled !== undefined) return scaled;
  if (deployment.spec?.paused === true) return new Map();
  if (recreatesPods(deployment)) return recreated(rollout);
  return current === undefined ? new Map() : rollingStep(budget, sizeOf(current), old.map(sizeOf));
}

/**
 * Builds the ReplicaSet for the current template; undefined while old pods must terminate first, or while the
 * Deployment is paused.
 */
function createCurrent(rollout: Rollout): Stored<'ReplicaSet'> | 'name-taken' | undefined {
  const { deployment, budget, old, moment, view } = rollout;
  const template = deployment.spec?.template;
  const isRecreate = recreatesPods(deployment);
  if (template === undefined || deployment.spec?.paused === true) return undefined;
  if (isRecreate && (hasOldPods(rollout) || old.some(({ spec }) => (spec?.replicas ?? 1) > 0))) {
    return undefined;
  }
  const hash = templateHash(template, deployment.status?.collisionCount ?? 0);
  const annotations = sizeAnnotations(currentAnnotations(deployment, undefined, old), budget);
  const empty = newReplicaSet(deployment, hash, 0, annotations, moment);
  const { namespace, name } = empty.metadata;
  if (view.get('ReplicaSet', namespace, name) !== undefined) return 'name-taken';
  const step = rollingStep(budget, sizeOf(empty), old.map(sizeOf));
  const replicas = isRecreate ? budget.desired : (step.get(name) ?? 0);
  return { ...empty, spec: { ...empty.spec!, replicas } };
}

/** Ready pods with the present template in other zones. */
function readyInOthers({ deployment, part }: Rollout): number {
  if (part === undefined) return 0;
  const { generation, ready, updated } = part.remoteCounts;
  return generation < (deployment.metadata.generation ?? 0) ? 0 : Math.min(ready, updated);
}

/** Ready pods of these sets in this zone. */
const readyHere = ({ view, part }: Rollout, sets: readonly Stored<'ReplicaSet'>[]): number =>
  part === undefined
    ? sets.reduce((sum, { status }) => sum + (status?.readyReplicas ?? 0), 0)
    : sets
        .flatMap(({ metadata }) => view.listOwnedBy('Pod', metadata.uid))
        .filter((pod) => isPodActive(pod) && isPodReady(pod)).length;

/** A set with its next size and annotations; the same object when nothing changes. */
function resized(
  set: Stored<'ReplicaSet'>,
  size: number | undefined,
  rollout: Rollout,
): Stored<'ReplicaSet'> {
  const { deployment, budget, current, old } = rollout;
  const isCurrent = set === current;
  const replicas = size ?? set.spec?.replicas ?? 1;
  const known = set.metadata.annotations;
  const own = isCurrent ? currentAnnotations(deployment, set, old) : known;
  const sized =
    isCurrent || replicas > 0 || size !== undefined ? sizeAnnotations(own, budget) : (known ?? {});
  const annotations = withReadyElsewhere(sized, isCurrent ? readyInOthers(rollout) : 0);
  const minReadySeconds =
    deployment.spec?.minReadySeconds ?? (set.spec?.minReadySeconds ? 0 : undefined);
  const spec = {
    ...set.spec!,
    replicas,
    ...(isCurrent && minReadySeconds !== undefined ? { minReadySeconds } : {}),
  };
  if (sameJson(spec, set.spec) && sameJson(annotations, known ?? {})) return set;
  const isNewSpec = !sameJson(spec, set.spec);
  const generation = (set.metadata.generation ?? 0) + (isNewSpec ? 1 : 0);
  return {
    ...set,
    spec,
    metadata: { ...set.metadata, annotations: { ...annotations }, generation },
  };
}

/** Empty old sets beyond the history limit, oldest first. */
function expired(rollout: Rollout): readonly Stored<'ReplicaSet'>[] {
  const { deployment, old } = rollout;
  const limit = deployment.spec?.revisionHistoryLimit ?? DEFAULT_HISTORY_LIMIT;
  const idle = old.filter(
    (set) =>
      set.spec?.replicas === 0 &&
      (set.status?.replicas ?? 0) === 0 &&
      set.metadata.deletionTimestamp === undefined,
  );
  return idle.slice(0, Math.max(0, old.length - limit));
}

const scalingNote = (about: Stored<'Deployment'>, message: string): Note => ({
  kind: 'Deployment',
  about,
  type: 'Normal',
  reason: 'ScalingReplicaSet',
  message,
});

function scalingNotes(
  deployment: Stored<'Deployment'>,
  before: readonly Stored<'ReplicaSet'>[],
  sizes: NextSizes,
): readonly Note[] {
  return before.flatMap((set) => {
    const { name, wanted } = sizeOf(set);
    const next = sizes.get(name);
    if (next === undefined || next === wanted) return [];
    const direction = next > wanted ? 'up' : 'down';
    const message = `Scaled ${direction} replica set ${name} from ${wanted} to ${next}`;
    return [scalingNote(deployment, message)];
  });
}

function plan(rollout: Rollout, records: Records): Plan {
  const { deployment, part, current, old, moment } = rollout;
  const created = current === undefined ? createCurrent(rollout) : undefined;
  if (created === 'name-taken') {
    // Another template has the same hash. A higher collision count changes the name for the next attempt.
    const collisionCount = (deployment.status?.collisionCount ?? 0) + 1;
    const status = { ...deployment.status, collisionCount };
    return {
      writes: [{ type: 'update', kind: 'Deployment', object: { ...deployment, status } }],
    };
  }
  const sizes = nextSizes(rollout);
  const known = current === undefined ? old : [...old, current];
  const gone = new Set(deployment.spec?.paused === true ? [] : expired(rollout));
  const writes: ObjectWrite[] = [];
  const sets: Stored<'ReplicaSet'>[] = [];
  for (const set of known) {
    if (gone.has(set)) {
      writes.push({ type: 'delete', kind: 'ReplicaSet', object: set });
      continue;
    }
    const next = resized(set, sizes.get(set.metadata.name), rollout);
    if (next !== set) writes.push({ type: 'update', kind: 'ReplicaSet', object: next });
    sets.push(next);
  }
  if (created !== undefined) {
    writes.push({ type: 'create', kind: 'ReplicaSet', object: created });
    sets.push(created);
  }
  const now =
    current === undefined
      ? created
      : sets.find(({ metadata }) => metadata.name === current.metadata.name);
  const isCreating = created !== undefined;
  const state = { deployment, current: now, sets, ready: readyHere(rollout, sets) };
  const status = deploymentStatus({
    ...state,
    budget: rolloutBudget(deployment),
    isCreating,
    remoteCounts: part?.remoteCounts,
    lostZone: part?.lostZone,
    nowMs: moment.nowMs,
  });
  const revision = now?.metadata.annotations?.[REVISION];
  const annotations = {
    ...deployment.metadata.annotations,
    ...(revision === undefined ? {} : { [REVISION]: revision }),
  };
  if (
    !sameJson(status, deployment.status) ||
    !sameJson(annotations, deployment.metadata.annotations ?? {})
  ) {
    const metadata = { ...deployment.metadata, annotations };
    writes.push({
      type: 'update',
      kind: 'Deployment',
      object: { ...deployment, metadata, status },
    });
  }
  const notes = [...scalingNotes(deployment, known, sizes)];
  if (created !== undefined) {
    const message = `Scaled up replica set ${created.metadata.name} from 0 to ${created.spec?.replicas}`;
    notes.push(scalingNote(deployment, message));
  }
  const { namespace, name } = deployment.metadata;
  const counts = part && {
    ...countsHere(state),
    wanted: part.wanted,
    ...(part.isHolding && { isHolding: true as const }),
  };
  return {
    writes,
    notes,
    also: { compare: [], success: updateOwnCounts(records, spreadName(namespace, name), counts) },
    requeueAfterMs: deadlineInMs(deployment, status, moment.nowMs),
  };
}

type Records = Pick<StoreView, 'get'>;

/** Reconciles one Deployment. */
function reconcileDeployment(
  view: ObjectView,
  records: Records,
  key: string,
  moment: Moment,
): Plan {
  const { namespace, name } = parseWorkKey(key);
  const deployment = view.get('Deployment', namespace, name);
  if (deployment === undefined) {
    const success = updateOwnCounts(records, spreadName(namespace, name), undefined);
    return { writes: [], also: { compare: [], success } };
  }
  if (deployment.metadata.deletionTimestamp !== undefined) return NO_PLAN;
  const { owned, changed } = claim(
    deployment,
    controllerReference('Deployment', deployment),
    deployment.spec?.selector,
    candidatesOf(view, 'ReplicaSet', deployment),
  );
  if (changed.length > 0) {
    return { writes: changed.map((object) => ({ type: 'update', kind: 'ReplicaSet', object })) };
  }
  const shared = partOf(view, records, deployment, owned);
  if (shared === 'undecided') return NO_PLAN;
  const part = shared === 'alone' ? undefined : shared;
  const whole = rolloutBudget(deployment);
  const budget = part === undefined ? whole : partOfBudget(whole, part.desired, part.isTurn);
  const current = currentSet(deployment, owned);
  const old = byAge(owned.filter((set) => set !== current));
  return plan({ deployment, part, budget, current, old, view, moment }, records);
}

function keysOf(change: ObjectChange, view: ObjectView): readonly string[] {
  const { namespace } = change.key;
  if (change.kind === 'Deployment') return [workKey(namespace, change.key.name)];
  if (change.kind === 'Pod') {
    // Pod changes matter only to the Recreate strategy, and only when a pod has ended or is deleted.
    if (change.object !== undefined && !isPodTerminal(change.object as Pod)) return [];
    const owner = change.previous === undefined ? undefined : controllerOf(change.previous);
    const set = owner === undefined ? undefined : view.get('ReplicaSet', namespace, owner.name);
    const deployment = set === undefined ? undefined : controllerOf(set);
    return deployment === undefined ? [] : [workKey(namespace, deployment.name)];
  }
  const set = change.object ?? change.previous;
  const owner = set === undefined ? undefined : controllerOf(set);
  if (owner !== undefined) return [workKey(namespace, owner.name)];
  return keysSelecting('Deployment', namespace, [set], view);
}

export const deploymentController = (store: Pick<Store, 'view' | 'watch'>): Controller => ({
  name: 'deployment',
  writes: {
    Deployment: ['update-metadata', 'update-status'],
    ReplicaSet: ['create', 'update', 'delete'],
  },
  isPaced: true,
  kinds: ['Deployment', 'ReplicaSet', 'Pod'],
  keysOf,
  watchRecords: (view, concerned) => watchDistribution(store, view, concerned),
  allKeys: (view) => workKeys(view, 'Deployment'),
  reconcile: (view, key, moment) => reconcileDeployment(view, store.view, key, moment),
});
