// Which component acts on each field of devices and their claims.

import type { EffectTable, Idle } from './effects.ts';

const NOT_SHARED: Idle = { instead: 'such devices are not allocated to pods' };
const NO_DRIVERS: Idle = { instead: 'nodes do not prepare devices' };
const PUBLISHED: Idle = { instead: 'constraints use the published attributes' };
const SINGLE: Idle = { instead: 'an attribute has one value' };
const WHOLE: Idle = { instead: 'a device belongs to one claim at a time' };
const REQUEST_FIELDS = 'allocationMode capacity count deviceClassName selectors tolerations';

export const DEVICE_EFFECTS: EffectTable = {
  'resource.v1.DeviceClass': { 'zone/scheduling': 'spec' },
  'resource.v1.DeviceClassSpec': {
    'zone/scheduling': 'config selectors',
    nobody: {
      extendedResourceName: { instead: 'pods get such devices by `resourceClaims` only' },
    },
  },
  'resource.v1.DeviceClassConfiguration': { clients: 'opaque' },
  'resource.v1.OpaqueDeviceConfiguration': { clients: 'driver parameters' },
  'resource.v1.DeviceSelector': { 'zone/scheduling': 'cel' },
  'resource.v1.CELDeviceSelector': { 'zone/scheduling': 'expression' },

  'resource.v1.ResourceSlice': { 'zone/scheduling': 'spec' },
  'resource.v1.ResourceSliceSpec': {
    'zone/scheduling': 'allNodes devices driver nodeName nodeSelector perDeviceNodeSelection pool',
    nobody: {
      partitionTypeAttribute: { instead: 'the remaining capacity of a pool is not tracked' },
      sharedCounters: NOT_SHARED,
      skipNodeOperations: NO_DRIVERS,
    },
  },
  'resource.v1.ResourcePool': { 'zone/scheduling': 'generation name resourceSliceCount' },
  'resource.v1.Device': {
    'zone/scheduling': 'allNodes attributes capacity name nodeName nodeSelector taints',
    nobody: {
      allowMultipleAllocations: WHOLE,
      bindingConditions: NOT_SHARED,
      bindingFailureConditions: NOT_SHARED,
      bindsToNode: NOT_SHARED,
      consumesCounters: NOT_SHARED,
      nodeAllocatableResources: { instead: 'a device consumes no resources of its node' },
    },
  },
  'resource.v1.DeviceAttribute': {
    kinds: 'bool int string version',
    nobody: { bools: SINGLE, ints: SINGLE, strings: SINGLE, versions: SINGLE },
  },
  'resource.v1.DeviceCapacity': { 'zone/scheduling': 'value', nobody: { requestPolicy: WHOLE } },
  'resource.v1.DeviceTaint': { 'zone/scheduling': 'effect key value', clients: 'timeAdded' },
  'resource.v1.DeviceTaintRule': { 'zone/scheduling': 'spec' },
  'resource.v1.DeviceTaintRuleSpec': { 'zone/scheduling': 'deviceSelector taint' },
  'resource.v1.DeviceTaintSelector': { 'zone/scheduling': 'device driver pool' },

  'resource.v1.ResourceClaim': { 'zone/scheduling': 'spec' },
  'resource.v1.ResourceClaimTemplate': { 'zone/replication': 'spec' },
  'resource.v1.ResourceClaimTemplateSpec': { 'zone/replication': 'spec' },
  'resource.v1.ResourceClaimSpec': { 'zone/scheduling': 'devices' },
  'resource.v1.DeviceClaim': { 'zone/scheduling': 'config constraints requests' },
  'resource.v1.DeviceClaimConfiguration': { 'zone/scheduling': 'requests', clients: 'opaque' },
  'resource.v1.DeviceConstraint': {
    'zone/scheduling': 'distinctAttribute matchAttribute requests',
  },
  'resource.v1.DeviceRequest': { 'zone/scheduling': 'exactly firstAvailable name' },
  'resource.v1.ExactDeviceRequest': {
    'zone/scheduling': `${REQUEST_FIELDS} adminAccess`,
    nobody: { derivedAttributes: PUBLISHED },
  },
  'resource.v1.DeviceSubRequest': {
    'zone/scheduling': `${REQUEST_FIELDS} name`,
    nobody: { derivedAttributes: PUBLISHED },
  },
  'resource.v1.CapacityRequirements': { 'zone/scheduling': 'requests' },
  'resource.v1.DeviceToleration': {
    'zone/scheduling': 'effect key operator value',
    nobody: { tolerationSeconds: { instead: 'a pod keeps its devices when they get a taint' } },
  },

  'core.v1.PodResourceClaim': { kinds: 'name resourceClaimName resourceClaimTemplateName' },
  'core.v1.ResourceClaim': { kinds: 'name request' },
};
