// Records Events about an object's fields that have no effect, for users whose tools hide the API's warnings.

import { hasIdleFields, idleFieldsOf } from '../../kinds/effects/idle-fields.ts';
import { kindNames } from '../../kinds/kind-table.ts';
import type { KindId, Stored } from '../../kinds/kinds.ts';
import type { ObjectChange, ObjectView } from '../../objects/objects.ts';
import { NO_PLAN, type Controller, type Plan } from '../duties/controller.ts';

/**
 * Kinds that get no such Event. Peers write most of them, and a pod's fields are reported on the object with its
 * template.
 */
const KINDS_WITHOUT_EVENTS: readonly KindId[] = ['EndpointSlice', 'IPAddress', 'Node', 'Pod'];

const isOwned = ({ metadata }: Stored<KindId>): boolean =>
  metadata.ownerReferences?.some(({ controller }) => controller === true) ?? false;

const told = (kind: KindId, object: Stored<KindId> | undefined): string =>
  object === undefined || isOwned(object) ? '' : idleFieldsOf(kind, object).join('; ');

/** Reconciles an object only if its list of ineffective fields has changed, which most updates leave the same. */
function keysOf({ kind, key, object, previous }: ObjectChange): readonly string[] {
  const text = told(kind, object);
  return text === '' || text === told(kind, previous)
    ? []
    : [`${kind}/${key.namespace}/${key.name}`];
}

function reconcile(view: ObjectView, key: string): Plan {
  const [kind, namespace, name] = key.split('/') as [KindId, string, string];
  const about = view.get(kind, namespace, name);
  const message = told(kind, about);
  if (about === undefined || message === '') return NO_PLAN;
  return {
    writes: [],
    notes: [{ kind, about, type: 'Warning', reason: 'WithoutEffect', message }],
  };
}

export const idleFieldNotes: Controller = {
  name: 'idle-fields',
  writes: {},
  kinds: kindNames.filter((kind) => hasIdleFields(kind) && !KINDS_WITHOUT_EVENTS.includes(kind)),
  keysOf,
  // No initial scan: a new holder of the duty must not repeat earlier Events.
  allKeys: () => [],
  reconcile,
};
