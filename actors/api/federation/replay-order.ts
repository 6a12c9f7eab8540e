// Keeps a former home zone's replayed writes from overriding what users have written here since the takeover.

import { unchangedKey, type Compare, type Operation } from '../../../consensus/index.ts';
import type { KubernetesObject, ObjectKey } from '../../kinds/kinds.ts';
import { isMirrorable, namespaceOf } from '../../objects/federation/mirrored-kinds.ts';
import {
  isWrittenSinceTakeover,
  successorWriteOf,
  termAsSuccessor,
} from '../../objects/federation/successor-writes.ts';
import { objectKey } from '../../objects/store/object-keys.ts';
import type { Exchange } from '../exchange.ts';
import { StatusError } from '../status.ts';
import { isPerson } from './remote-user.ts';
import { REPLAY_USER } from './write-protocol.ts';

const isReplay = ({ request, user }: Exchange): boolean =>
  request.remoteOrigin !== undefined &&
  user.name === `zone:${request.remoteOrigin.zone}:${REPLAY_USER}`;

/** The record that accompanies a user's update of this object, also one that changes nothing. */
export function recordSuccessorWrite(
  exchange: Exchange,
  object: KubernetesObject,
): readonly Operation[] {
  const { gateway, definition, route, user } = exchange;
  const isUpdate = route.verb === 'update' || route.verb === 'patch';
  if (!isUpdate || route.subresource === 'status' || !isPerson(user) || isReplay(exchange))
    return [];
  const key = objectKey(definition.id, object);
  const term = termAsSuccessor(gateway.store.view, namespaceOf(key));
  if (term === undefined || !isMirrorable(definition.id, object)) return [];
  return successorWriteOf(key).update(gateway.store.view, { term });
}

/** The comparison that a replayed change or deletion needs. Throws 403 if a user has written the object since. */
export function replayPrecondition(exchange: Exchange): readonly Compare[] {
  const { gateway, definition, route } = exchange;
  if (!isReplay(exchange) || route.verb === 'create') return [];
  const key: ObjectKey = { kind: definition.id, namespace: route.namespace, name: route.name };
  if (isWrittenSinceTakeover(gateway.store.view, key))
    throw new StatusError(403, 'Forbidden', 'a user has written the object there since', {});
  return [unchangedKey(gateway.store.view, successorWriteOf(key).key)];
}
