// The events of a watch in protobuf.

import type { KubernetesObject } from '../../kinds/kinds.ts';
import { storeKey } from '../../objects/store/object-keys.ts';
import type { Exchange } from '../exchange.ts';
import { encodeItem } from '../protobuf/encode.ts';
import type { EncodedObject, TypeMeta } from '../protobuf/frames.ts';
import { messageOfKind } from '../protobuf/messages.ts';
import type { ApiEvent } from '../request/api-request.ts';

/** Returns a function that encodes an event's object. Stored objects use the same cache as lists. */
export function eventEncoder({
  definition,
  encodedItems,
}: Exchange): (event: ApiEvent) => ApiEvent {
  const { id: kind } = definition;
  const itemOf = (object: KubernetesObject & TypeMeta): Uint8Array => {
    const encode = (): Uint8Array =>
      encodeItem(messageOfKind(object.apiVersion, object.kind)!, object);
    const { namespace = '', name = '', resourceVersion } = object.metadata ?? {};
    // Only stored objects are frozen, and only they can be cached. Any other state, such as a deleted object's last
    // state, shares its revision with a different state.
    if (!Object.isFrozen(object) || resourceVersion === undefined) return encode();
    return encodedItems(storeKey({ kind, namespace, name }), Number(resourceVersion), encode);
  };
  return ({ type, object }) => {
    const given = object as KubernetesObject & TypeMeta;
    const encoded: EncodedObject = { type: given, item: itemOf(given) };
    return { type, object: encoded };
  };
}
