// The controller that maintains the built-in FlowSchemas and priority levels, and marks schemas whose level is missing.

import { randomUuid } from '../../../../runtime/index.ts';
import { AUTO_UPDATE_SPEC } from '../../../kinds/flowcontrol/auto-update.ts';
import { BUILT_IN_LEVELS } from '../../../kinds/flowcontrol/built-in-levels.ts';
import { BUILT_IN_SCHEMAS } from '../../../kinds/flowcontrol/built-in-schemas.ts';
import { DANGLING } from '../../../kinds/flowcontrol/flow-schema.ts';
import type { KubernetesObject, ObjectTypes } from '../../../kinds/kinds.ts';
import { withCondition, type Condition } from '../../../kinds/meta/conditions.ts';
import { timestamp } from '../../../kinds/meta/meta.ts';
import { sameValue } from '../../../kinds/rules/field-rules.ts';
import { prepareCreate } from '../../../kinds/write-preparation.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { NO_PLAN, type Controller, type Moment, type Plan } from '../../duties/controller.ts';

const SCHEMA = 'FlowSchema';
const LEVEL = 'PriorityLevelConfiguration';
type FlowKind = typeof SCHEMA | typeof LEVEL;

const keyOf = (kind: FlowKind, name: string | undefined): string => `${kind}/${name ?? ''}`;

const byName = <T extends KubernetesObject>(objects: readonly T[]): ReadonlyMap<string, T> =>
  new Map(objects.map((object) => [object.metadata?.name ?? '', object]));

const builtInLevels = byName(BUILT_IN_LEVELS);
const builtInSchemas = byName(BUILT_IN_SCHEMAS);

function created<K extends FlowKind>(
  kind: K,
  wanted: ObjectTypes[K],
  { nowMs, random }: Moment,
): ObjectTypes[K] {
  const prepared = prepareCreate(kind, wanted, { nowMs, uid: randomUuid(random) });
  if (!prepared.ok) throw new Error(`a built-in ${kind} is not valid: ${prepared.message}`);
  return prepared.object;
}

/** A built-in object is reset to the default spec, unless a user has opted out. */
function healed<T extends Pick<KubernetesObject, 'metadata'> & { readonly spec?: object }>(
  found: T,
  wanted: T | undefined,
): T {
  const follows = found.metadata?.annotations?.[AUTO_UPDATE_SPEC] === 'true';
  if (wanted === undefined || !follows || sameValue(found.spec, wanted.spec)) return found;
  const generation = (found.metadata?.generation ?? 1) + 1;
  return { ...found, spec: wanted.spec, metadata: { ...found.metadata, generation } };
}

function withDangling(
  schema: ObjectTypes['FlowSchema'],
  view: ObjectView,
  nowMs: number,
): ObjectTypes['FlowSchema'] {
  const level = schema.spec?.priorityLevelConfiguration.name ?? '';
  const isThere = builtInLevels.has(level) || view.get(LEVEL, '', level) !== undefined;
  const named = `This FlowSchema references the PriorityLevelConfiguration object named ${JSON.stringify(level)}`;
  const condition: Condition = {
    type: DANGLING,
    status: isThere ? 'False' : 'True',
    reason: isThere ? 'Found' : 'NotFound',
    message: `${named} ${isThere ? 'and it exists' : 'but there is no such object'}`,
  };
  const known = (schema.status?.conditions ?? []) as readonly Condition[];
  const conditions = withCondition(known, condition, timestamp(nowMs));
  return conditions === known ? schema : { ...schema, status: { conditions: [...conditions] } };
}

const writing = (kind: FlowKind, object: ObjectTypes[FlowKind], isNew: boolean): Plan => ({
  writes: [{ type: isNew ? 'create' : 'update', kind, object }],
});

function reconcileLevel(view: ObjectView, name: string, moment: Moment): Plan {
  const found = view.get(LEVEL, '', name);
  const wanted = builtInLevels.get(name);
  if (found === undefined) {
    return wanted === undefined ? NO_PLAN : writing(LEVEL, created(LEVEL, wanted, moment), true);
  }
  const next = healed<ObjectTypes[typeof LEVEL]>(found, wanted);
  return next === found ? NO_PLAN : writing(LEVEL, next, false);
}

function reconcileSchema(view: ObjectView, name: string, moment: Moment): Plan {
  const found = view.get(SCHEMA, '', name);
  const wanted = builtInSchemas.get(name);
  if (found === undefined) {
    if (wanted === undefined) return NO_PLAN;
    const made = created(SCHEMA, wanted, moment);
    return writing(SCHEMA, withDangling(made, view, moment.nowMs), true);
  }
  const next = healed<ObjectTypes[typeof SCHEMA]>(found, wanted);
  const updated = withDangling(next, view, moment.nowMs);
  return updated === found ? NO_PLAN : writing(SCHEMA, updated, false);
}

const schemaKeys = (view: ObjectView): readonly string[] =>
  view.list(SCHEMA).map(({ metadata }) => keyOf(SCHEMA, metadata.name));

export const flowSchemaController: Controller = {
  name: 'flow-schema',
  writes: {
    FlowSchema: ['create', 'update', 'update-status'],
    PriorityLevelConfiguration: ['create', 'update'],
  },
  kinds: [SCHEMA, LEVEL],
  keysOf: ({ kind, key }, view) =>
    kind === SCHEMA ? [keyOf(SCHEMA, key.name)] : [keyOf(LEVEL, key.name), ...schemaKeys(view)],
  allKeys: (view) => [
    ...new Set([
      ...[...builtInLevels.keys()].map((name) => keyOf(LEVEL, name)),
      ...[...builtInSchemas.keys()].map((name) => keyOf(SCHEMA, name)),
      ...schemaKeys(view),
    ]),
  ],
  reconcile: (view, key, moment) => {
    const [kind, name] = key.split('/') as [FlowKind, string];
    return kind === LEVEL
      ? reconcileLevel(view, name, moment)
      : reconcileSchema(view, name, moment);
  },
};
