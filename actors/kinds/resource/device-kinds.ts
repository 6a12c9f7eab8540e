// The types of the kinds in resource.k8s.io, which the published declarations do not have yet.

import type { NodeSelector } from 'kubernetes-types/core/v1.d.ts';
import type { Condition, ObjectMeta } from 'kubernetes-types/meta/v1.d.ts';

export interface DeviceSelector {
  cel?: { expression?: string };
}

export interface DeviceToleration {
  key?: string;
  operator?: string;
  value?: string;
  effect?: string;
  tolerationSeconds?: number;
}

/** The devices that a request asks for, as its only option or as one of several alternatives. */
export interface DeviceRequestOption {
  deviceClassName: string;
  selectors?: DeviceSelector[];
  allocationMode?: string;
  count?: number;
  tolerations?: DeviceToleration[];
  capacity?: { requests?: Record<string, string> };
}

export interface ExactDeviceRequest extends DeviceRequestOption {
  adminAccess?: boolean;
}

export interface DeviceSubRequest extends DeviceRequestOption {
  name: string;
}

export interface DeviceRequest {
  name: string;
  exactly?: ExactDeviceRequest;
  /** The first subrequest that can be fulfilled is used. */
  firstAvailable?: DeviceSubRequest[];
}

export interface DeviceConstraint {
  requests?: string[];
  matchAttribute?: string;
  distinctAttribute?: string;
}

/** Settings that only the driver understands. */
export interface OpaqueConfiguration {
  driver: string;
  parameters: unknown;
}

export interface DeviceClaimConfiguration {
  requests?: string[];
  opaque?: OpaqueConfiguration;
}

export interface ResourceClaimSpec {
  devices?: {
    requests?: DeviceRequest[];
    constraints?: DeviceConstraint[];
    config?: DeviceClaimConfiguration[];
  };
}

/** One device that a claim was given. */
export interface AllocatedDevice {
  request: string;
  driver: string;
  pool: string;
  device: string;
  adminAccess?: boolean;
  tolerations?: DeviceToleration[];
  bindingConditions?: string[];
  bindingFailureConditions?: string[];
  consumedCapacity?: Record<string, string>;
  shareID?: string;
}

export interface AllocatedConfiguration extends DeviceClaimConfiguration {
  source: string;
}

export interface AllocationResult {
  devices?: { results?: AllocatedDevice[]; config?: AllocatedConfiguration[] };
  /** The nodes on which the devices can be used; undefined for all. */
  nodeSelector?: NodeSelector;
  allocationTimestamp?: string;
}

export interface ClaimConsumer {
  apiGroup?: string;
  resource: string;
  name: string;
  uid: string;
}

/** The status that a driver reports for an allocated device. */
export interface DeviceStatus {
  driver: string;
  pool: string;
  device: string;
  shareID?: string;
  conditions?: Condition[];
  data?: unknown;
  networkData?: { interfaceName?: string; hardwareAddress?: string; ips?: string[] };
}

export interface ResourceClaim {
  readonly apiVersion?: 'resource.k8s.io/v1';
  readonly kind?: 'ResourceClaim';
  metadata?: ObjectMeta;
  spec?: ResourceClaimSpec;
  status?: {
    allocation?: AllocationResult;
    devices?: DeviceStatus[];
    reservedFor?: ClaimConsumer[];
  };
}

export interface ResourceClaimTemplate {
  readonly apiVersion?: 'resource.k8s.io/v1';
  readonly kind?: 'ResourceClaimTemplate';
  metadata?: ObjectMeta;
  spec?: { metadata?: ObjectMeta; spec?: ResourceClaimSpec };
}

export interface DeviceClass {
  readonly apiVersion?: 'resource.k8s.io/v1';
  readonly kind?: 'DeviceClass';
  metadata?: ObjectMeta;
  spec?: {
    selectors?: DeviceSelector[];
    config?: { opaque?: OpaqueConfiguration }[];
    extendedResourceName?: string;
  };
}

export interface DeviceAttribute {
  bool?: boolean;
  int?: number;
  string?: string;
  version?: string;
}

export interface CapacityRange {
  min?: string;
  max?: string;
  step?: string;
}

export interface CapacityPolicy {
  default?: string;
  validValues?: string[];
  validRange?: CapacityRange;
}

export interface DeviceCapacity {
  value: string;
  requestPolicy?: CapacityPolicy;
}

export interface DeviceTaint {
  key: string;
  value?: string;
  effect: string;
  timeAdded?: string;
}

/** The nodes on which a device can be used. Exactly one of these fields is set. */
export interface DeviceReach {
  nodeName?: string;
  nodeSelector?: NodeSelector;
  allNodes?: boolean;
}

export interface Device extends DeviceReach {
  name: string;
  attributes?: Record<string, DeviceAttribute>;
  capacity?: Record<string, DeviceCapacity>;
  taints?: DeviceTaint[];
  consumesCounters?: { counterSet: string; counters: Record<string, { value: string }> }[];
  bindsToNode?: boolean;
  bindingConditions?: string[];
  bindingFailureConditions?: string[];
  allowMultipleAllocations?: boolean;
}

export interface ResourceSliceSpec extends DeviceReach {
  driver: string;
  pool: { name: string; generation: number; resourceSliceCount: number };
  perDeviceNodeSelection?: boolean;
  devices?: Device[];
  sharedCounters?: { name: string; counters: Record<string, { value: string }> }[];
}

export interface ResourceSlice {
  readonly apiVersion?: 'resource.k8s.io/v1';
  readonly kind?: 'ResourceSlice';
  metadata?: ObjectMeta;
  spec?: ResourceSliceSpec;
}

export interface DeviceTaintRule {
  readonly apiVersion?: 'resource.k8s.io/v1';
  readonly kind?: 'DeviceTaintRule';
  metadata?: ObjectMeta;
  spec?: {
    /** Without a selector the rule matches no device; an empty selector matches all devices. */
    deviceSelector?: { driver?: string; pool?: string; device?: string };
    taint: DeviceTaint;
  };
  status?: { conditions?: Condition[] };
}
