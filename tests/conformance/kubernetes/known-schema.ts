// The fields that both servers know: those of Skein's schema, except fields that the real server drops because their
// feature is disabled.

import { schemaFields, type SchemaField } from '../../../actors/kinds/schema/schema.ts';

const SWITCHED_OFF: Readonly<Record<string, readonly string[]>> = {
  'batch.v1.JobSpec': ['scheduling'],
  'coordination.v1.LeaseSpec': ['preferredHolder', 'strategy'],
  'core.v1.ClusterTrustBundleProjection': ['user'],
  'core.v1.ConfigMapVolumeSource': ['defaultUser'],
  'core.v1.DownwardAPIVolumeFile': ['user'],
  'core.v1.DownwardAPIVolumeSource': ['defaultUser'],
  'core.v1.EmptyDirVolumeSource': ['mode'],
  'core.v1.GRPCAction': ['mode'],
  'core.v1.HTTPGetAction': ['protocol'],
  'core.v1.KeyToPath': ['user'],
  'core.v1.Lifecycle': ['stopSignal'],
  'core.v1.NodeSpec': ['podPreemptionPolicy'],
  'core.v1.PodCertificateProjection': ['user'],
  'core.v1.PodSpec': ['evictionResponders', 'schedulingGroup'],
  'core.v1.ProjectedVolumeSource': ['defaultUser'],
  'core.v1.SecretVolumeSource': ['defaultUser'],
  'core.v1.ServiceAccountTokenProjection': ['user'],
  'core.v1.TypedObjectReference': ['namespace'],
  'core.v1.VolumeMount': ['bindMountOptions'],
  'resource.v1.Device': ['nodeAllocatableResources'],
  'resource.v1.DeviceAttribute': ['bools', 'ints', 'strings', 'versions'],
  'resource.v1.DeviceCounterConsumption': ['compatibilityGroups'],
  'resource.v1.DeviceSubRequest': ['derivedAttributes'],
  'resource.v1.ExactDeviceRequest': ['derivedAttributes'],
  'resource.v1.ResourceSliceSpec': ['partitionTypeAttribute', 'skipNodeOperations'],
};

/** The fields of a definition, by name; none for scalars. */
export const knownFields = (definition: string): readonly (readonly [string, SchemaField])[] =>
  [...(schemaFields(definition) ?? [])].filter(
    ([name]) => SWITCHED_OFF[definition]?.includes(name) !== true,
  );
