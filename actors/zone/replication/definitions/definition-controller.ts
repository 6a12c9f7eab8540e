// The CustomResourceDefinition controller: accepts names that have become free, and deletes the objects of definitions
// that are being deleted.
//
//   deleted by a user --> its objects are deleted --> all are gone --> the finalizer, and with it the definition

import { CLEANUP_FINALIZER } from '../../../kinds/apiextensions/custom-resource-definition.ts';
import { withAcceptedNames } from '../../../kinds/custom/accepted-names.ts';
import { isCustom } from '../../../kinds/kinds.ts';
import type { CustomKind, KubernetesObject, Stored } from '../../../kinds/kinds.ts';
import { withCondition, type Condition } from '../../../kinds/meta/conditions.ts';
import { timestamp } from '../../../kinds/meta/meta.ts';
import { sameValue } from '../../../kinds/rules/field-rules.ts';
import { definitionHead, definitionsOfGroup } from '../../../objects/definitions.ts';
import { finalizersOf, isEnding, withoutFinalizer } from '../../../objects/finalizers.ts';
import type { ObjectChange, ObjectView, ObjectWrite } from '../../../objects/objects.ts';
import { NO_PLAN, type Controller, type Moment, type Plan } from '../../duties/controller.ts';
import { burstOf } from '../../duties/plan-size.ts';

const KIND = 'CustomResourceDefinition';
/** The most objects that a condition names. */
const NAMED_LIMIT = 5;

type Definition = Stored<typeof KIND>;

const updateOf = (object: Stored<'CustomResourceDefinition'>): ObjectWrite => ({
  type: 'update',
  kind: KIND,
  object,
});

/** Reconciles one definition, by name. */
export function reconcileDefinition(view: ObjectView, name: string, moment: Moment): Plan {
  const head = definitionHead(view, name);
  if (head === undefined) return NO_PLAN;
  const now = timestamp(moment.nowMs);
  if (isEnding(head)) return emptied(view, view.get(KIND, '', name)!, name as CustomKind, now);
  const { status } = withAcceptedNames(head, definitionsOfGroup(view, head.spec.group), now);
  if (sameValue(status, head.status)) return NO_PLAN;
  return { writes: [updateOf({ ...view.get(KIND, '', name)!, ...(status && { status }) })] };
}

function emptied(view: ObjectView, definition: Definition, kind: CustomKind, now: string): Plan {
  if (!finalizersOf(definition).includes(CLEANUP_FINALIZER)) return NO_PLAN;
  const left = view.list(kind);
  if (left.length === 0) return { writes: [withoutFinalizer(KIND, definition, CLEANUP_FINALIZER)] };
  const updated = withTerminating(definition, left, now);
  const statusWrites = updated === definition ? [] : [updateOf(updated)];
  const due = left
    .filter((object) => !isEnding(object) || finalizersOf(object).length === 0)
    .map((object): ObjectWrite => ({ type: 'delete', kind, object }));
  return burstOf([...statusWrites, ...due]);
}

/** Sets the condition that says which objects block the definition's deletion, and what blocks them. */
function withTerminating(
  definition: Definition,
  left: readonly KubernetesObject[],
  now: string,
): Definition {
  const blocked = left.filter((object) => isEnding(object) && finalizersOf(object).length > 0);
  const named = blocked.slice(0, NAMED_LIMIT).map((object) => {
    const { namespace, name } = object.metadata ?? {};
    const qualified = namespace === undefined ? name : `${namespace}/${name}`;
    return `${qualified} waits for ${finalizersOf(object).join(', ')}`;
  });
  const more = blocked.length > NAMED_LIMIT ? `, and ${blocked.length - NAMED_LIMIT} more` : '';
  const condition: Condition = {
    type: 'Terminating',
    status: 'True',
    reason: 'InstanceDeletionInProgress',
    message:
      named.length === 0
        ? 'CustomResource deletion is in progress'
        : `CustomResource deletion is in progress: ${named.join('; ')}${more}`,
  };
  const before = definition.status?.conditions as readonly Condition[] | undefined;
  const conditions = withCondition(before, condition, now);
  if (conditions === before) return definition;
  return {
    ...definition,
    status: { ...definition.status, conditions: [...conditions] },
  };
}

function keysOf(
  { kind, key, object, previous }: ObjectChange,
  view: ObjectView,
): readonly string[] {
  if (isCustom(kind)) {
    // The last object of a definition that is being deleted may be gone, or may just have been marked for deletion.
    const definition = definitionHead(view, kind);
    return definition !== undefined && isEnding(definition) ? [kind] : [];
  }
  if (kind !== KIND) return [];
  const { group } = ((object ?? previous) as Definition).spec;
  // A deleted definition frees its names for the other definitions of its group.
  const near = definitionsOfGroup(view, group);
  return [...new Set([key.name, ...near.map(({ metadata }) => metadata.name)])];
}

export const definitionController: Controller = {
  name: 'definition',
  awaits: [KIND],
  writes: { custom: ['delete'], CustomResourceDefinition: ['update', 'delete'] },
  kinds: 'all',
  keysOf,
  allKeys: (view) => view.definitionHeads().map(({ metadata }) => metadata.name),
  reconcile: reconcileDefinition,
};
