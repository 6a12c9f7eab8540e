// Parses which objects a list, watch or deletecollection selects: by label, field or name.

import type { KeyValue } from '../../../consensus/index.ts';
import type { KubernetesObject, ObjectTypes, KindName } from '../../kinds/kinds.ts';
import { matchesFields, parseFieldSelector } from '../../kinds/values/field-selectors.ts';
import { matchesLabels, parseLabelSelector } from '../../kinds/values/label-selectors.ts';
import { storePrefix } from '../../objects/store/object-keys.ts';
import type { Exchange } from '../exchange.ts';
import { selectorText } from '../request/parameters.ts';
import { badRequest } from '../status.ts';
import type { Matches } from '../watch/watch-events.ts';

/** The most requirements in a selector. Each requirement is checked for every listed object and every watch event. */
const REQUIREMENTS_LIMIT = 256;

export interface Selection {
  readonly matches: Matches;
  /** The stored objects that may match, at the view's present revision and sorted by key. */
  readonly candidates: () => readonly KeyValue[];
  /** Whether all objects of the kind in the namespace are selected. */
  readonly selectsAll: boolean;
  /**
   * Whether objects must be converted to the requested version before matching, since other versions may lack the
   * field.
   */
  readonly needsAskedVersion: boolean;
}

/** Parses labelSelector and fieldSelector, and the name in a watch of one object. Throws 400. */
export function selectionOf({ request, route, definition, gateway }: Exchange): Selection {
  const labels = parseLabelSelector(selectorText(request.query, 'labelSelector'));
  if (!labels.ok) throw badRequest(labels.error.message);
  const fields = parseFieldSelector(definition, selectorText(request.query, 'fieldSelector'));
  if (!fields.ok) throw badRequest(fields.error.message);
  if (labels.value.length + fields.value.length > REQUIREMENTS_LIMIT) {
    throw badRequest(`the selectors have more than ${REQUIREMENTS_LIMIT} requirements together`);
  }
  const byName = route.name;
  const selectsAll = labels.value.length === 0 && fields.value.length === 0 && byName === '';
  const matches = (object: KubernetesObject): boolean =>
    selectsAll ||
    ((byName === '' || object.metadata?.name === byName) &&
      matchesLabels(labels.value, object.metadata?.labels) &&
      matchesFields(definition, fields.value, object as ObjectTypes[KindName]));
  const needsAskedVersion =
    definition.converter !== undefined &&
    fields.value.some(({ field }) => !field.startsWith('metadata.'));
  const candidates = (): readonly KeyValue[] => {
    const { view } = gateway.objects;
    // An agent on each machine asks for the pods of its node.
    const node = fields.value.find(({ field, equal }) => equal && field === 'spec.nodeName')?.value;
    if (definition.id !== 'Pod' || !node) return view.texts(definition.id, route.namespace);
    const prefix = storePrefix('Pod', route.namespace);
    return view.textsOnNode(node).filter(({ key }) => key.startsWith(prefix));
  };
  return { matches, candidates, selectsAll, needsAskedVersion };
}
