// Publishes on this peer's Node whether its machine can hold DRBD volume replicas, and if not, what it lacks.

import { failed, SkeinError, type Result } from '../../../../runtime/index.ts';
import type { Objects } from '../../../objects/objects.ts';
import {
  REPLICAS_ADDRESS_KEY,
  REPLICAS_CLONE_KEY,
  REPLICAS_MISSING_KEY,
} from '../../../objects/storage/replicated-volumes.ts';

export interface ReplicaCapability {
  /** Undefined if nothing is missing. */
  readonly missing: string | undefined;
  /** Whether the machine can make point-in-time clones of volumes. */
  readonly canClone: boolean;
}

/** Writes only if something has changed. */
export async function publishCapability(
  { node, objects, address }: { node: string; objects: Objects; address: string },
  { missing, canClone }: ReplicaCapability,
): Promise<Result<unknown>> {
  const object = objects.view.get('Node', '', node);
  if (object === undefined) {
    return failed(new SkeinError('not-found', `the zone has no Node ${node} yet`));
  }
  const {
    [REPLICAS_ADDRESS_KEY]: oldAddress,
    [REPLICAS_MISSING_KEY]: oldMissing,
    [REPLICAS_CLONE_KEY]: oldClone,
    ...others
  } = object.metadata.annotations ?? {};
  const newAddress = missing === undefined ? address : undefined;
  const clone = canClone ? 'true' : undefined;
  if (oldAddress === newAddress && oldMissing === missing && oldClone === clone) {
    return { ok: true, value: undefined };
  }
  const annotations = {
    ...others,
    ...(missing === undefined
      ? { [REPLICAS_ADDRESS_KEY]: address }
      : { [REPLICAS_MISSING_KEY]: missing }),
    ...(clone !== undefined && { [REPLICAS_CLONE_KEY]: clone }),
  };
  const next = { ...object, metadata: { ...object.metadata, annotations } };
  return objects.write([{ type: 'update', kind: 'Node', object: next }]);
}
