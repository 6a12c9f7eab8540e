// The objects that a starting scheduler must know, as one walk that can be spread over many turns.

import type { Stored } from '../../kinds/kinds.ts';
import type { ObjectChange, ObjectView } from '../../objects/objects.ts';
import { objectKey } from '../../objects/store/object-keys.ts';
import { trackedPods } from './affinity/pod-counts.ts';

const creationOf = (kind: 'Node' | 'Pod', object: Stored<'Node' | 'Pod'>): ObjectChange => ({
  kind,
  key: objectKey(kind, object),
  object,
  previous: undefined,
});

/**
 * The Nodes, the pods that wait, and the running pods that influence others, each as if it had just been created. A pod
 * may be repeated.
 */
export function* initialChanges(view: ObjectView): Generator<ObjectChange> {
  for (const { name } of view.keys('Node')) yield creationOf('Node', view.get('Node', '', name)!);
  for (const pod of trackedPods(view)) yield creationOf('Pod', pod);
  for (const pod of view.podsMarked('unplaced')) yield creationOf('Pod', pod);
}
