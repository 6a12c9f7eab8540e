// The Container Storage Interface messages that Skein uses. Written by scripts/derive-csi.mjs. Do not edit.

/** The message types by name, as protobufjs descriptors. */
export const CSI_MESSAGES = {
  BoolValue: {"fields":{"value":{"type":"bool","id":1}}},
  CapacityRange: {"fields":{"requiredBytes":{"type":"int64","id":1},"limitBytes":{"type":"int64","id":2}}},
  ControllerExpandVolumeRequest: {"fields":{"volumeId":{"type":"string","id":1},"capacityRange":{"type":"CapacityRange","id":2},"secrets":{"type":"string","id":3,"keyType":"string"},"volumeCapability":{"type":"VolumeCapability","id":4}}},
  ControllerExpandVolumeResponse: {"fields":{"capacityBytes":{"type":"int64","id":1},"nodeExpansionRequired":{"type":"bool","id":2}}},
  ControllerGetCapabilitiesRequest: {"fields":{}},
  ControllerGetCapabilitiesResponse: {"fields":{"capabilities":{"type":"ControllerServiceCapability","id":1,"rule":"repeated"}}},
  ControllerPublishVolumeRequest: {"fields":{"volumeId":{"type":"string","id":1},"nodeId":{"type":"string","id":2},"volumeCapability":{"type":"VolumeCapability","id":3},"readonly":{"type":"bool","id":4},"secrets":{"type":"string","id":5,"keyType":"string"},"volumeContext":{"type":"string","id":6,"keyType":"string"}}},
  ControllerPublishVolumeResponse: {"fields":{"publishContext":{"type":"string","id":1,"keyType":"string"}}},
  ControllerServiceCapability: {"oneofs":{"type":{"oneof":["rpc"]}},"fields":{"rpc":{"type":"ControllerServiceCapabilityRPC","id":1}}},
  ControllerServiceCapabilityRPC: {"fields":{"type":{"type":"ControllerServiceCapabilityRPCType","id":1}}},
  ControllerServiceCapabilityRPCType: {"values":{"UNKNOWN":0,"CREATE_DELETE_VOLUME":1,"PUBLISH_UNPUBLISH_VOLUME":2,"LIST_VOLUMES":3,"GET_CAPACITY":4,"CREATE_DELETE_SNAPSHOT":5,"LIST_SNAPSHOTS":6,"CLONE_VOLUME":7,"PUBLISH_READONLY":8,"EXPAND_VOLUME":9,"LIST_VOLUMES_PUBLISHED_NODES":10,"VOLUME_CONDITION":11,"GET_VOLUME":12,"SINGLE_NODE_MULTI_WRITER":13,"MODIFY_VOLUME":14,"GET_SNAPSHOT":15}},
  ControllerUnpublishVolumeRequest: {"fields":{"volumeId":{"type":"string","id":1},"nodeId":{"type":"string","id":2},"secrets":{"type":"string","id":3,"keyType":"string"}}},
  ControllerUnpublishVolumeResponse: {"fields":{}},
  CreateSnapshotRequest: {"fields":{"sourceVolumeId":{"type":"string","id":1},"name":{"type":"string","id":2},"secrets":{"type":"string","id":3,"keyType":"string"},"parameters":{"type":"string","id":4,"keyType":"string"}}},
  CreateSnapshotResponse: {"fields":{"snapshot":{"type":"Snapshot","id":1}}},
  CreateVolumeRequest: {"fields":{"name":{"type":"string","id":1},"capacityRange":{"type":"CapacityRange","id":2},"volumeCapabilities":{"type":"VolumeCapability","id":3,"rule":"repeated"},"parameters":{"type":"string","id":4,"keyType":"string"},"secrets":{"type":"string","id":5,"keyType":"string"},"volumeContentSource":{"type":"VolumeContentSource","id":6},"accessibilityRequirements":{"type":"TopologyRequirement","id":7},"mutableParameters":{"type":"string","id":8,"keyType":"string"}}},
  CreateVolumeResponse: {"fields":{"volume":{"type":"Volume","id":1}}},
  DeleteSnapshotRequest: {"fields":{"snapshotId":{"type":"string","id":1},"secrets":{"type":"string","id":2,"keyType":"string"}}},
  DeleteSnapshotResponse: {"fields":{}},
  DeleteVolumeRequest: {"fields":{"volumeId":{"type":"string","id":1},"secrets":{"type":"string","id":2,"keyType":"string"}}},
  DeleteVolumeResponse: {"fields":{}},
  GetCapacityRequest: {"fields":{"volumeCapabilities":{"type":"VolumeCapability","id":1,"rule":"repeated"},"parameters":{"type":"string","id":2,"keyType":"string"},"accessibleTopology":{"type":"Topology","id":3}}},
  GetCapacityResponse: {"fields":{"availableCapacity":{"type":"int64","id":1},"maximumVolumeSize":{"type":"Int64Value","id":2},"minimumVolumeSize":{"type":"Int64Value","id":3}}},
  GetPluginCapabilitiesRequest: {"fields":{}},
  GetPluginCapabilitiesResponse: {"fields":{"capabilities":{"type":"PluginCapability","id":1,"rule":"repeated"}}},
  GetPluginInfoRequest: {"fields":{}},
  GetPluginInfoResponse: {"fields":{"name":{"type":"string","id":1},"vendorVersion":{"type":"string","id":2},"manifest":{"type":"string","id":3,"keyType":"string"}}},
  Int64Value: {"fields":{"value":{"type":"int64","id":1}}},
  ListSnapshotsRequest: {"fields":{"maxEntries":{"type":"int32","id":1},"startingToken":{"type":"string","id":2},"sourceVolumeId":{"type":"string","id":3},"snapshotId":{"type":"string","id":4},"secrets":{"type":"string","id":5,"keyType":"string"}}},
  ListSnapshotsResponse: {"fields":{"entries":{"type":"ListSnapshotsResponseEntry","id":1,"rule":"repeated"},"nextToken":{"type":"string","id":2}}},
  ListSnapshotsResponseEntry: {"fields":{"snapshot":{"type":"Snapshot","id":1}}},
  ListVolumesRequest: {"fields":{"maxEntries":{"type":"int32","id":1},"startingToken":{"type":"string","id":2}}},
  ListVolumesResponse: {"fields":{"entries":{"type":"ListVolumesResponseEntry","id":1,"rule":"repeated"},"nextToken":{"type":"string","id":2}}},
  ListVolumesResponseEntry: {"fields":{"volume":{"type":"Volume","id":1},"status":{"type":"ListVolumesResponseVolumeStatus","id":2}}},
  ListVolumesResponseVolumeStatus: {"fields":{"publishedNodeIds":{"type":"string","id":1,"rule":"repeated"},"volumeCondition":{"type":"VolumeCondition","id":2}}},
  NodeExpandVolumeRequest: {"fields":{"volumeId":{"type":"string","id":1},"volumePath":{"type":"string","id":2},"capacityRange":{"type":"CapacityRange","id":3},"stagingTargetPath":{"type":"string","id":4},"volumeCapability":{"type":"VolumeCapability","id":5},"secrets":{"type":"string","id":6,"keyType":"string"}}},
  NodeExpandVolumeResponse: {"fields":{"capacityBytes":{"type":"int64","id":1}}},
  NodeGetCapabilitiesRequest: {"fields":{}},
  NodeGetCapabilitiesResponse: {"fields":{"capabilities":{"type":"NodeServiceCapability","id":1,"rule":"repeated"}}},
  NodeGetInfoRequest: {"fields":{}},
  NodeGetInfoResponse: {"fields":{"nodeId":{"type":"string","id":1},"maxVolumesPerNode":{"type":"int64","id":2},"accessibleTopology":{"type":"Topology","id":3}}},
  NodeGetVolumeStatsRequest: {"fields":{"volumeId":{"type":"string","id":1},"volumePath":{"type":"string","id":2},"stagingTargetPath":{"type":"string","id":3}}},
  NodeGetVolumeStatsResponse: {"fields":{"usage":{"type":"VolumeUsage","id":1,"rule":"repeated"},"volumeCondition":{"type":"VolumeCondition","id":2}}},
  NodePublishVolumeRequest: {"fields":{"volumeId":{"type":"string","id":1},"publishContext":{"type":"string","id":2,"keyType":"string"},"stagingTargetPath":{"type":"string","id":3},"targetPath":{"type":"string","id":4},"volumeCapability":{"type":"VolumeCapability","id":5},"readonly":{"type":"bool","id":6},"secrets":{"type":"string","id":7,"keyType":"string"},"volumeContext":{"type":"string","id":8,"keyType":"string"}}},
  NodePublishVolumeResponse: {"fields":{}},
  NodeServiceCapability: {"oneofs":{"type":{"oneof":["rpc"]}},"fields":{"rpc":{"type":"NodeServiceCapabilityRPC","id":1}}},
  NodeServiceCapabilityRPC: {"fields":{"type":{"type":"NodeServiceCapabilityRPCType","id":1}}},
  NodeServiceCapabilityRPCType: {"values":{"UNKNOWN":0,"STAGE_UNSTAGE_VOLUME":1,"GET_VOLUME_STATS":2,"EXPAND_VOLUME":3,"VOLUME_CONDITION":4,"SINGLE_NODE_MULTI_WRITER":5,"VOLUME_MOUNT_GROUP":6}},
  NodeStageVolumeRequest: {"fields":{"volumeId":{"type":"string","id":1},"publishContext":{"type":"string","id":2,"keyType":"string"},"stagingTargetPath":{"type":"string","id":3},"volumeCapability":{"type":"VolumeCapability","id":4},"secrets":{"type":"string","id":5,"keyType":"string"},"volumeContext":{"type":"string","id":6,"keyType":"string"}}},
  NodeStageVolumeResponse: {"fields":{}},
  NodeUnpublishVolumeRequest: {"fields":{"volumeId":{"type":"string","id":1},"targetPath":{"type":"string","id":2}}},
  NodeUnpublishVolumeResponse: {"fields":{}},
  NodeUnstageVolumeRequest: {"fields":{"volumeId":{"type":"string","id":1},"stagingTargetPath":{"type":"string","id":2}}},
  NodeUnstageVolumeResponse: {"fields":{}},
  PluginCapability: {"oneofs":{"type":{"oneof":["service","volumeExpansion"]}},"fields":{"service":{"type":"PluginCapabilityService","id":1},"volumeExpansion":{"type":"PluginCapabilityVolumeExpansion","id":2}}},
  PluginCapabilityService: {"fields":{"type":{"type":"PluginCapabilityServiceType","id":1}}},
  PluginCapabilityServiceType: {"values":{"UNKNOWN":0,"CONTROLLER_SERVICE":1,"VOLUME_ACCESSIBILITY_CONSTRAINTS":2,"GROUP_CONTROLLER_SERVICE":3,"SNAPSHOT_METADATA_SERVICE":4}},
  PluginCapabilityVolumeExpansion: {"fields":{"type":{"type":"PluginCapabilityVolumeExpansionType","id":1}}},
  PluginCapabilityVolumeExpansionType: {"values":{"UNKNOWN":0,"ONLINE":1,"OFFLINE":2}},
  ProbeRequest: {"fields":{}},
  ProbeResponse: {"fields":{"ready":{"type":"BoolValue","id":1}}},
  Snapshot: {"fields":{"sizeBytes":{"type":"int64","id":1},"snapshotId":{"type":"string","id":2},"sourceVolumeId":{"type":"string","id":3},"creationTime":{"type":"Timestamp","id":4},"readyToUse":{"type":"bool","id":5},"groupSnapshotId":{"type":"string","id":6}}},
  Timestamp: {"fields":{"seconds":{"type":"int64","id":1},"nanos":{"type":"int32","id":2}}},
  Topology: {"fields":{"segments":{"type":"string","id":1,"keyType":"string"}}},
  TopologyRequirement: {"fields":{"requisite":{"type":"Topology","id":1,"rule":"repeated"},"preferred":{"type":"Topology","id":2,"rule":"repeated"}}},
  ValidateVolumeCapabilitiesRequest: {"fields":{"volumeId":{"type":"string","id":1},"volumeContext":{"type":"string","id":2,"keyType":"string"},"volumeCapabilities":{"type":"VolumeCapability","id":3,"rule":"repeated"},"parameters":{"type":"string","id":4,"keyType":"string"},"secrets":{"type":"string","id":5,"keyType":"string"},"mutableParameters":{"type":"string","id":6,"keyType":"string"}}},
  ValidateVolumeCapabilitiesResponse: {"fields":{"confirmed":{"type":"ValidateVolumeCapabilitiesResponseConfirmed","id":1},"message":{"type":"string","id":2}}},
  ValidateVolumeCapabilitiesResponseConfirmed: {"fields":{"volumeContext":{"type":"string","id":1,"keyType":"string"},"volumeCapabilities":{"type":"VolumeCapability","id":2,"rule":"repeated"},"parameters":{"type":"string","id":3,"keyType":"string"},"mutableParameters":{"type":"string","id":4,"keyType":"string"}}},
  Volume: {"fields":{"capacityBytes":{"type":"int64","id":1},"volumeId":{"type":"string","id":2},"volumeContext":{"type":"string","id":3,"keyType":"string"},"contentSource":{"type":"VolumeContentSource","id":4},"accessibleTopology":{"type":"Topology","id":5,"rule":"repeated"}}},
  VolumeCapability: {"oneofs":{"accessType":{"oneof":["block","mount"]}},"fields":{"block":{"type":"VolumeCapabilityBlockVolume","id":1},"mount":{"type":"VolumeCapabilityMountVolume","id":2},"accessMode":{"type":"VolumeCapabilityAccessMode","id":3}}},
  VolumeCapabilityAccessMode: {"fields":{"mode":{"type":"VolumeCapabilityAccessModeMode","id":1}}},
  VolumeCapabilityAccessModeMode: {"values":{"UNKNOWN":0,"SINGLE_NODE_WRITER":1,"SINGLE_NODE_READER_ONLY":2,"MULTI_NODE_READER_ONLY":3,"MULTI_NODE_SINGLE_WRITER":4,"MULTI_NODE_MULTI_WRITER":5,"SINGLE_NODE_SINGLE_WRITER":6,"SINGLE_NODE_MULTI_WRITER":7}},
  VolumeCapabilityBlockVolume: {"fields":{}},
  VolumeCapabilityMountVolume: {"fields":{"fsType":{"type":"string","id":1},"mountFlags":{"type":"string","id":2,"rule":"repeated"},"volumeMountGroup":{"type":"string","id":3}}},
  VolumeCondition: {"fields":{"abnormal":{"type":"bool","id":1},"message":{"type":"string","id":2}}},
  VolumeContentSource: {"oneofs":{"type":{"oneof":["snapshot","volume"]}},"fields":{"snapshot":{"type":"VolumeContentSourceSnapshotSource","id":1},"volume":{"type":"VolumeContentSourceVolumeSource","id":2}}},
  VolumeContentSourceSnapshotSource: {"fields":{"snapshotId":{"type":"string","id":1}}},
  VolumeContentSourceVolumeSource: {"fields":{"volumeId":{"type":"string","id":1}}},
  VolumeUsage: {"fields":{"available":{"type":"int64","id":1},"total":{"type":"int64","id":2},"used":{"type":"int64","id":3},"unit":{"type":"VolumeUsageUnit","id":4}}},
  VolumeUsageUnit: {"values":{"UNKNOWN":0,"BYTES":1,"INODES":2}},
};

/** By name: service, request, response. */
export const CSI_CALLS = {
  GetPluginInfo: ['Identity', 'GetPluginInfoRequest', 'GetPluginInfoResponse'],
  GetPluginCapabilities: ['Identity', 'GetPluginCapabilitiesRequest', 'GetPluginCapabilitiesResponse'],
  Probe: ['Identity', 'ProbeRequest', 'ProbeResponse'],
  CreateVolume: ['Controller', 'CreateVolumeRequest', 'CreateVolumeResponse'],
  DeleteVolume: ['Controller', 'DeleteVolumeRequest', 'DeleteVolumeResponse'],
  ControllerPublishVolume: ['Controller', 'ControllerPublishVolumeRequest', 'ControllerPublishVolumeResponse'],
  ControllerUnpublishVolume: ['Controller', 'ControllerUnpublishVolumeRequest', 'ControllerUnpublishVolumeResponse'],
  ValidateVolumeCapabilities: ['Controller', 'ValidateVolumeCapabilitiesRequest', 'ValidateVolumeCapabilitiesResponse'],
  ListVolumes: ['Controller', 'ListVolumesRequest', 'ListVolumesResponse'],
  GetCapacity: ['Controller', 'GetCapacityRequest', 'GetCapacityResponse'],
  ControllerGetCapabilities: ['Controller', 'ControllerGetCapabilitiesRequest', 'ControllerGetCapabilitiesResponse'],
  CreateSnapshot: ['Controller', 'CreateSnapshotRequest', 'CreateSnapshotResponse'],
  DeleteSnapshot: ['Controller', 'DeleteSnapshotRequest', 'DeleteSnapshotResponse'],
  ListSnapshots: ['Controller', 'ListSnapshotsRequest', 'ListSnapshotsResponse'],
  ControllerExpandVolume: ['Controller', 'ControllerExpandVolumeRequest', 'ControllerExpandVolumeResponse'],
  NodeStageVolume: ['Node', 'NodeStageVolumeRequest', 'NodeStageVolumeResponse'],
  NodeUnstageVolume: ['Node', 'NodeUnstageVolumeRequest', 'NodeUnstageVolumeResponse'],
  NodePublishVolume: ['Node', 'NodePublishVolumeRequest', 'NodePublishVolumeResponse'],
  NodeUnpublishVolume: ['Node', 'NodeUnpublishVolumeRequest', 'NodeUnpublishVolumeResponse'],
  NodeGetVolumeStats: ['Node', 'NodeGetVolumeStatsRequest', 'NodeGetVolumeStatsResponse'],
  NodeExpandVolume: ['Node', 'NodeExpandVolumeRequest', 'NodeExpandVolumeResponse'],
  NodeGetCapabilities: ['Node', 'NodeGetCapabilitiesRequest', 'NodeGetCapabilitiesResponse'],
  NodeGetInfo: ['Node', 'NodeGetInfoRequest', 'NodeGetInfoResponse'],
} as const;

export interface CsiCalls {
  readonly GetPluginInfo: { readonly request: GetPluginInfoRequest; readonly response: GetPluginInfoResponse };
  readonly GetPluginCapabilities: { readonly request: GetPluginCapabilitiesRequest; readonly response: GetPluginCapabilitiesResponse };
  readonly Probe: { readonly request: ProbeRequest; readonly response: ProbeResponse };
  readonly CreateVolume: { readonly request: CreateVolumeRequest; readonly response: CreateVolumeResponse };
  readonly DeleteVolume: { readonly request: DeleteVolumeRequest; readonly response: DeleteVolumeResponse };
  readonly ControllerPublishVolume: { readonly request: ControllerPublishVolumeRequest; readonly response: ControllerPublishVolumeResponse };
  readonly ControllerUnpublishVolume: { readonly request: ControllerUnpublishVolumeRequest; readonly response: ControllerUnpublishVolumeResponse };
  readonly ValidateVolumeCapabilities: { readonly request: ValidateVolumeCapabilitiesRequest; readonly response: ValidateVolumeCapabilitiesResponse };
  readonly ListVolumes: { readonly request: ListVolumesRequest; readonly response: ListVolumesResponse };
  readonly GetCapacity: { readonly request: GetCapacityRequest; readonly response: GetCapacityResponse };
  readonly ControllerGetCapabilities: { readonly request: ControllerGetCapabilitiesRequest; readonly response: ControllerGetCapabilitiesResponse };
  readonly CreateSnapshot: { readonly request: CreateSnapshotRequest; readonly response: CreateSnapshotResponse };
  readonly DeleteSnapshot: { readonly request: DeleteSnapshotRequest; readonly response: DeleteSnapshotResponse };
  readonly ListSnapshots: { readonly request: ListSnapshotsRequest; readonly response: ListSnapshotsResponse };
  readonly ControllerExpandVolume: { readonly request: ControllerExpandVolumeRequest; readonly response: ControllerExpandVolumeResponse };
  readonly NodeStageVolume: { readonly request: NodeStageVolumeRequest; readonly response: NodeStageVolumeResponse };
  readonly NodeUnstageVolume: { readonly request: NodeUnstageVolumeRequest; readonly response: NodeUnstageVolumeResponse };
  readonly NodePublishVolume: { readonly request: NodePublishVolumeRequest; readonly response: NodePublishVolumeResponse };
  readonly NodeUnpublishVolume: { readonly request: NodeUnpublishVolumeRequest; readonly response: NodeUnpublishVolumeResponse };
  readonly NodeGetVolumeStats: { readonly request: NodeGetVolumeStatsRequest; readonly response: NodeGetVolumeStatsResponse };
  readonly NodeExpandVolume: { readonly request: NodeExpandVolumeRequest; readonly response: NodeExpandVolumeResponse };
  readonly NodeGetCapabilities: { readonly request: NodeGetCapabilitiesRequest; readonly response: NodeGetCapabilitiesResponse };
  readonly NodeGetInfo: { readonly request: NodeGetInfoRequest; readonly response: NodeGetInfoResponse };
}

export interface BoolValue {
  readonly value: boolean;
}

export interface CapacityRange {
  readonly requiredBytes: number;
  readonly limitBytes: number;
}

export interface ControllerExpandVolumeRequest {
  readonly volumeId: string;
  readonly capacityRange: CapacityRange | null;
  readonly secrets: Readonly<Record<string, string>>;
  readonly volumeCapability: VolumeCapability | null;
}

export interface ControllerExpandVolumeResponse {
  readonly capacityBytes: number;
  readonly nodeExpansionRequired: boolean;
}

export type ControllerGetCapabilitiesRequest = Readonly<Record<string, never>>;

export interface ControllerGetCapabilitiesResponse {
  readonly capabilities: readonly ControllerServiceCapability[];
}

export interface ControllerPublishVolumeRequest {
  readonly volumeId: string;
  readonly nodeId: string;
  readonly volumeCapability: VolumeCapability | null;
  readonly readonly: boolean;
  readonly secrets: Readonly<Record<string, string>>;
  readonly volumeContext: Readonly<Record<string, string>>;
}

export interface ControllerPublishVolumeResponse {
  readonly publishContext: Readonly<Record<string, string>>;
}

export interface ControllerServiceCapability {
  readonly rpc?: ControllerServiceCapabilityRPC;
}

export interface ControllerServiceCapabilityRPC {
  readonly type: ControllerServiceCapabilityRPCType;
}

export type ControllerServiceCapabilityRPCType = 'UNKNOWN' | 'CREATE_DELETE_VOLUME' | 'PUBLISH_UNPUBLISH_VOLUME' | 'LIST_VOLUMES' | 'GET_CAPACITY' | 'CREATE_DELETE_SNAPSHOT' | 'LIST_SNAPSHOTS' | 'CLONE_VOLUME' | 'PUBLISH_READONLY' | 'EXPAND_VOLUME' | 'LIST_VOLUMES_PUBLISHED_NODES' | 'VOLUME_CONDITION' | 'GET_VOLUME' | 'SINGLE_NODE_MULTI_WRITER' | 'MODIFY_VOLUME' | 'GET_SNAPSHOT';

export interface ControllerUnpublishVolumeRequest {
  readonly volumeId: string;
  readonly nodeId: string;
  readonly secrets: Readonly<Record<string, string>>;
}

export type ControllerUnpublishVolumeResponse = Readonly<Record<string, never>>;

export interface CreateSnapshotRequest {
  readonly sourceVolumeId: string;
  readonly name: string;
  readonly secrets: Readonly<Record<string, string>>;
  readonly parameters: Readonly<Record<string, string>>;
}

export interface CreateSnapshotResponse {
  readonly snapshot: Snapshot | null;
}

export interface CreateVolumeRequest {
  readonly name: string;
  readonly capacityRange: CapacityRange | null;
  readonly volumeCapabilities: readonly VolumeCapability[];
  readonly parameters: Readonly<Record<string, string>>;
  readonly secrets: Readonly<Record<string, string>>;
  readonly volumeContentSource: VolumeContentSource | null;
  readonly accessibilityRequirements: TopologyRequirement | null;
  readonly mutableParameters: Readonly<Record<string, string>>;
}

export interface CreateVolumeResponse {
  readonly volume: Volume | null;
}

export interface DeleteSnapshotRequest {
  readonly snapshotId: string;
  readonly secrets: Readonly<Record<string, string>>;
}

export type DeleteSnapshotResponse = Readonly<Record<string, never>>;

export interface DeleteVolumeRequest {
  readonly volumeId: string;
  readonly secrets: Readonly<Record<string, string>>;
}

export type DeleteVolumeResponse = Readonly<Record<string, never>>;

export interface GetCapacityRequest {
  readonly volumeCapabilities: readonly VolumeCapability[];
  readonly parameters: Readonly<Record<string, string>>;
  readonly accessibleTopology: Topology | null;
}

export interface GetCapacityResponse {
  readonly availableCapacity: number;
  readonly maximumVolumeSize: Int64Value | null;
  readonly minimumVolumeSize: Int64Value | null;
}

export type GetPluginCapabilitiesRequest = Readonly<Record<string, never>>;

export interface GetPluginCapabilitiesResponse {
  readonly capabilities: readonly PluginCapability[];
}

export type GetPluginInfoRequest = Readonly<Record<string, never>>;

export interface GetPluginInfoResponse {
  readonly name: string;
  readonly vendorVersion: string;
  readonly manifest: Readonly<Record<string, string>>;
}

export interface Int64Value {
  readonly value: number;
}

export interface ListSnapshotsRequest {
  readonly maxEntries: number;
  readonly startingToken: string;
  readonly sourceVolumeId: string;
  readonly snapshotId: string;
  readonly secrets: Readonly<Record<string, string>>;
}

export interface ListSnapshotsResponse {
  readonly entries: readonly ListSnapshotsResponseEntry[];
  readonly nextToken: string;
}

export interface ListSnapshotsResponseEntry {
  readonly snapshot: Snapshot | null;
}

export interface ListVolumesRequest {
  readonly maxEntries: number;
  readonly startingToken: string;
}

export interface ListVolumesResponse {
  readonly entries: readonly ListVolumesResponseEntry[];
  readonly nextToken: string;
}

export interface ListVolumesResponseEntry {
  readonly volume: Volume | null;
  readonly status: ListVolumesResponseVolumeStatus | null;
}

export interface ListVolumesResponseVolumeStatus {
  readonly publishedNodeIds: readonly string[];
  readonly volumeCondition: VolumeCondition | null;
}

export interface NodeExpandVolumeRequest {
  readonly volumeId: string;
  readonly volumePath: string;
  readonly capacityRange: CapacityRange | null;
  readonly stagingTargetPath: string;
  readonly volumeCapability: VolumeCapability | null;
  readonly secrets: Readonly<Record<string, string>>;
}

export interface NodeExpandVolumeResponse {
  readonly capacityBytes: number;
}

export type NodeGetCapabilitiesRequest = Readonly<Record<string, never>>;

export interface NodeGetCapabilitiesResponse {
  readonly capabilities: readonly NodeServiceCapability[];
}

export type NodeGetInfoRequest = Readonly<Record<string, never>>;

export interface NodeGetInfoResponse {
  readonly nodeId: string;
  readonly maxVolumesPerNode: number;
  readonly accessibleTopology: Topology | null;
}

export interface NodeGetVolumeStatsRequest {
  readonly volumeId: string;
  readonly volumePath: string;
  readonly stagingTargetPath: string;
}

export interface NodeGetVolumeStatsResponse {
  readonly usage: readonly VolumeUsage[];
  readonly volumeCondition: VolumeCondition | null;
}

export interface NodePublishVolumeRequest {
  readonly volumeId: string;
  readonly publishContext: Readonly<Record<string, string>>;
  readonly stagingTargetPath: string;
  readonly targetPath: string;
  readonly volumeCapability: VolumeCapability | null;
  readonly readonly: boolean;
  readonly secrets: Readonly<Record<string, string>>;
  readonly volumeContext: Readonly<Record<string, string>>;
}

export type NodePublishVolumeResponse = Readonly<Record<string, never>>;

export interface NodeServiceCapability {
  readonly rpc?: NodeServiceCapabilityRPC;
}

export interface NodeServiceCapabilityRPC {
  readonly type: NodeServiceCapabilityRPCType;
}

export type NodeServiceCapabilityRPCType = 'UNKNOWN' | 'STAGE_UNSTAGE_VOLUME' | 'GET_VOLUME_STATS' | 'EXPAND_VOLUME' | 'VOLUME_CONDITION' | 'SINGLE_NODE_MULTI_WRITER' | 'VOLUME_MOUNT_GROUP';

export interface NodeStageVolumeRequest {
  readonly volumeId: string;
  readonly publishContext: Readonly<Record<string, string>>;
  readonly stagingTargetPath: string;
  readonly volumeCapability: VolumeCapability | null;
  readonly secrets: Readonly<Record<string, string>>;
  readonly volumeContext: Readonly<Record<string, string>>;
}

export type NodeStageVolumeResponse = Readonly<Record<string, never>>;

export interface NodeUnpublishVolumeRequest {
  readonly volumeId: string;
  readonly targetPath: string;
}

export type NodeUnpublishVolumeResponse = Readonly<Record<string, never>>;

export interface NodeUnstageVolumeRequest {
  readonly volumeId: string;
  readonly stagingTargetPath: string;
}

export type NodeUnstageVolumeResponse = Readonly<Record<string, never>>;

export interface PluginCapability {
  readonly service?: PluginCapabilityService;
  readonly volumeExpansion?: PluginCapabilityVolumeExpansion;
}

export interface PluginCapabilityService {
  readonly type: PluginCapabilityServiceType;
}

export type PluginCapabilityServiceType = 'UNKNOWN' | 'CONTROLLER_SERVICE' | 'VOLUME_ACCESSIBILITY_CONSTRAINTS' | 'GROUP_CONTROLLER_SERVICE' | 'SNAPSHOT_METADATA_SERVICE';

export interface PluginCapabilityVolumeExpansion {
  readonly type: PluginCapabilityVolumeExpansionType;
}

export type PluginCapabilityVolumeExpansionType = 'UNKNOWN' | 'ONLINE' | 'OFFLINE';

export type ProbeRequest = Readonly<Record<string, never>>;

export interface ProbeResponse {
  readonly ready: BoolValue | null;
}

export interface Snapshot {
  readonly sizeBytes: number;
  readonly snapshotId: string;
  readonly sourceVolumeId: string;
  readonly creationTime: Timestamp | null;
  readonly readyToUse: boolean;
  readonly groupSnapshotId: string;
}

export interface Timestamp {
  readonly seconds: number;
  readonly nanos: number;
}

export interface Topology {
  readonly segments: Readonly<Record<string, string>>;
}

export interface TopologyRequirement {
  readonly requisite: readonly Topology[];
  readonly preferred: readonly Topology[];
}

export interface ValidateVolumeCapabilitiesRequest {
  readonly volumeId: string;
  readonly volumeContext: Readonly<Record<string, string>>;
  readonly volumeCapabilities: readonly VolumeCapability[];
  readonly parameters: Readonly<Record<string, string>>;
  readonly secrets: Readonly<Record<string, string>>;
  readonly mutableParameters: Readonly<Record<string, string>>;
}

export interface ValidateVolumeCapabilitiesResponse {
  readonly confirmed: ValidateVolumeCapabilitiesResponseConfirmed | null;
  readonly message: string;
}

export interface ValidateVolumeCapabilitiesResponseConfirmed {
  readonly volumeContext: Readonly<Record<string, string>>;
  readonly volumeCapabilities: readonly VolumeCapability[];
  readonly parameters: Readonly<Record<string, string>>;
  readonly mutableParameters: Readonly<Record<string, string>>;
}

export interface Volume {
  readonly capacityBytes: number;
  readonly volumeId: string;
  readonly volumeContext: Readonly<Record<string, string>>;
  readonly contentSource: VolumeContentSource | null;
  readonly accessibleTopology: readonly Topology[];
}

export interface VolumeCapability {
  readonly block?: VolumeCapabilityBlockVolume;
  readonly mount?: VolumeCapabilityMountVolume;
  readonly accessMode: VolumeCapabilityAccessMode | null;
}

export interface VolumeCapabilityAccessMode {
  readonly mode: VolumeCapabilityAccessModeMode;
}

export type VolumeCapabilityAccessModeMode = 'UNKNOWN' | 'SINGLE_NODE_WRITER' | 'SINGLE_NODE_READER_ONLY' | 'MULTI_NODE_READER_ONLY' | 'MULTI_NODE_SINGLE_WRITER' | 'MULTI_NODE_MULTI_WRITER' | 'SINGLE_NODE_SINGLE_WRITER' | 'SINGLE_NODE_MULTI_WRITER';

export type VolumeCapabilityBlockVolume = Readonly<Record<string, never>>;

export interface VolumeCapabilityMountVolume {
  readonly fsType: string;
  readonly mountFlags: readonly string[];
  readonly volumeMountGroup: string;
}

export interface VolumeCondition {
  readonly abnormal: boolean;
  readonly message: string;
}

export interface VolumeContentSource {
  readonly snapshot?: VolumeContentSourceSnapshotSource;
  readonly volume?: VolumeContentSourceVolumeSource;
}

export interface VolumeContentSourceSnapshotSource {
  readonly snapshotId: string;
}

export interface VolumeContentSourceVolumeSource {
  readonly volumeId: string;
}

export interface VolumeUsage {
  readonly available: number;
  readonly total: number;
  readonly used: number;
  readonly unit: VolumeUsageUnit;
}

export type VolumeUsageUnit = 'UNKNOWN' | 'BYTES' | 'INODES';
