// The scheduler's view of devices: which a node can use, and which are in use. Read only when a pod has claims.

import type { Stored } from '../../../kinds/kinds.ts';
import type { Selectable } from '../../../kinds/pod/node-affinity.ts';
import { deviceKey } from '../../../kinds/resource/claim-status-validation.ts';
import type { ObjectView } from '../../../objects/objects.ts';

import { createPools, type Pool } from './pools.ts';

export interface DeviceView {
  readonly revision: number;
  /** Looks up a ResourceClaim. Always returns the same object for the same claim. */
  readonly claim: (namespace: string, name: string) => Stored<'ResourceClaim'> | undefined;
  readonly deviceClass: (name: string) => Stored<'DeviceClass'> | undefined;
  /** The pools with devices that can be used on this node. */
  readonly poolsOn: (node: Selectable) => readonly Pool[];
  /** Whether a claim has this device, by its key. */
  readonly isInUse: (device: string) => boolean;
}

/** The device view is a snapshot, so create a new one for each view of the zone. */
export function deviceView(objects: Pick<ObjectView, 'get' | 'list' | 'revision'>): DeviceView {
  let used: ReadonlySet<string> | undefined;
  let pools: DeviceView['poolsOn'] | undefined;
  const claims = new Map<string, Stored<'ResourceClaim'> | undefined>();
  return {
    revision: objects.revision(),
    claim: (namespace, name) => {
      const key = `${namespace}/${name}`;
      if (!claims.has(key)) claims.set(key, objects.get('ResourceClaim', namespace, name));
      return claims.get(key);
    },
    deviceClass: (name) => objects.get('DeviceClass', '', name),
    poolsOn: (node) =>
      (pools ??= createPools(objects.list('ResourceSlice'), objects.list('DeviceTaintRule')))(node),
    isInUse: (device) => (used ??= devicesInUse(objects)).has(device),
  };
}

/** A claim with admin access leaves the device free for others. */
const devicesInUse = (objects: Pick<ObjectView, 'list'>): ReadonlySet<string> =>
  new Set(
    objects
      .list('ResourceClaim')
      .flatMap(({ status }) => status?.allocation?.devices?.results ?? [])
      .filter(({ adminAccess }) => adminAccess !== true)
      .map(deviceKey),
  );
