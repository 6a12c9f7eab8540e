// Devices and claims on them, as drivers and users would write them, for tests.

import type { Stored } from '../../../../../actors/kinds/kinds.ts';
import type {
  Device,
  ExactDeviceRequest,
  ResourceClaim,
  ResourceClaimSpec,
  ResourceSliceSpec,
} from '../../../../../actors/kinds/resource/device-kinds.ts';

export const DRIVER = 'gpu.example.com';

export const gpu = (name: string, more: Partial<Device> = {}): Device => ({ name, ...more });

/** Devices of the node `n` in a pool of that name, unless something else is said. */
export const slice = (
  devices: readonly Device[],
  change: Partial<ResourceSliceSpec> = {},
  name = 'slice',
): Stored<'ResourceSlice'> => ({
  apiVersion: 'resource.k8s.io/v1',
  kind: 'ResourceSlice',
  metadata: { name, uid: name },
  spec: {
    driver: DRIVER,
    pool: { name: 'n', generation: 1, resourceSliceCount: 1 },
    ...(change.allNodes === undefined && change.nodeSelector === undefined && { nodeName: 'n' }),
    devices: [...devices],
    ...change,
  },
});

export const deviceClass = (
  name = 'gpu',
  expression = `device.driver == "${DRIVER}"`,
): Stored<'DeviceClass'> => ({
  apiVersion: 'resource.k8s.io/v1',
  kind: 'DeviceClass',
  metadata: { name, uid: name },
  spec: { selectors: [{ cel: { expression } }] },
});

export const desired = (more: Partial<ExactDeviceRequest> = {}): ExactDeviceRequest => ({
  deviceClassName: 'gpu',
  allocationMode: 'ExactCount',
  ...(more.allocationMode === 'All' ? {} : { count: 1 }),
  ...more,
});

export const claim = (
  name: string,
  devices: ResourceClaimSpec['devices'] = { requests: [{ name: 'gpu', exactly: desired() }] },
): Stored<'ResourceClaim'> & ResourceClaim => ({
  apiVersion: 'resource.k8s.io/v1',
  kind: 'ResourceClaim',
  metadata: { name, namespace: 'default', uid: `claim-${name}`, resourceVersion: '1' },
  spec: { devices },
});
