// Which component acts on each field of the workload kinds.

import type { EffectTable } from './effects.ts';

export const WORKLOAD_EFFECTS: EffectTable = {
  'apps.v1.Deployment': { 'zone/replication': 'spec' },
  'apps.v1.DeploymentSpec': {
    'zone/replication':
      'minReadySeconds paused progressDeadlineSeconds replicas revisionHistoryLimit selector strategy template',
  },
  'apps.v1.DeploymentStrategy': { 'zone/replication': 'rollingUpdate type' },
  'apps.v1.RollingUpdateDeployment': { 'zone/replication': 'maxSurge maxUnavailable' },
  'apps.v1.ReplicaSet': { 'zone/replication': 'spec' },
  'apps.v1.ReplicaSetSpec': { 'zone/replication': 'minReadySeconds replicas selector template' },
  'core.v1.ReplicationController': { 'zone/replication': 'spec' },
  'core.v1.ReplicationControllerSpec': {
    'zone/replication': 'minReadySeconds replicas selector template',
  },
  'apps.v1.StatefulSet': { 'zone/replication': 'spec' },
  'apps.v1.StatefulSetSpec': {
    'zone/replication':
      'minReadySeconds ordinals persistentVolumeClaimRetentionPolicy podManagementPolicy replicas ' +
      'revisionHistoryLimit selector serviceName template updateStrategy volumeClaimTemplates',
  },
  'apps.v1.StatefulSetOrdinals': { 'zone/replication': 'start' },
  'apps.v1.StatefulSetPersistentVolumeClaimRetentionPolicy': {
    'zone/replication': 'whenDeleted whenScaled',
  },
  'apps.v1.StatefulSetUpdateStrategy': { 'zone/replication': 'rollingUpdate type' },
  'apps.v1.RollingUpdateStatefulSetStrategy': { 'zone/replication': 'maxUnavailable partition' },
  'apps.v1.DaemonSet': { 'zone/replication': 'spec' },
  'apps.v1.DaemonSetSpec': {
    'zone/replication': 'minReadySeconds revisionHistoryLimit selector template updateStrategy',
  },
  'apps.v1.DaemonSetUpdateStrategy': { 'zone/replication': 'rollingUpdate type' },
  'apps.v1.RollingUpdateDaemonSet': { 'zone/replication': 'maxSurge maxUnavailable' },
  'apps.v1.ControllerRevision': { 'zone/replication': 'data revision' },
  'batch.v1.Job': { 'zone/replication': 'spec' },
  'batch.v1.JobSpec': {
    'zone/replication':
      'activeDeadlineSeconds backoffLimit backoffLimitPerIndex completionMode completions maxFailedIndexes ' +
      'parallelism podFailurePolicy podReplacementPolicy selector successPolicy suspend template ttlSecondsAfterFinished',
    kinds: 'managedBy manualSelector',
    nobody: { scheduling: { instead: 'use the annotation `skein.dev/gang`' } },
  },
  'batch.v1.PodFailurePolicy': { 'zone/replication': 'rules' },
  'batch.v1.PodFailurePolicyRule': { 'zone/replication': 'action onExitCodes onPodConditions' },
  'batch.v1.PodFailurePolicyOnExitCodesRequirement': {
    'zone/replication': 'containerName operator values',
  },
  'batch.v1.PodFailurePolicyOnPodConditionsPattern': { 'zone/replication': 'status type' },
  'batch.v1.SuccessPolicy': { 'zone/replication': 'rules' },
  'batch.v1.SuccessPolicyRule': { 'zone/replication': 'succeededCount succeededIndexes' },
  'batch.v1.CronJob': { 'zone/replication': 'spec' },
  'batch.v1.CronJobSpec': {
    'zone/replication':
      'concurrencyPolicy failedJobsHistoryLimit jobTemplate schedule startingDeadlineSeconds ' +
      'successfulJobsHistoryLimit suspend timeZone',
  },
  'batch.v1.JobTemplateSpec': { 'zone/replication': 'spec' },
  'autoscaling.v2.HorizontalPodAutoscaler': { 'zone/replication': 'spec' },
  'autoscaling.v2.HorizontalPodAutoscalerSpec': {
    'zone/replication': 'behavior maxReplicas metrics minReplicas scaleTargetRef',
  },
  'autoscaling.v2.CrossVersionObjectReference': { 'zone/replication': 'apiVersion kind name' },
  'autoscaling.v2.HorizontalPodAutoscalerBehavior': { 'zone/replication': 'scaleDown scaleUp' },
  'autoscaling.v2.HPAScalingRules': {
    'zone/replication': 'policies selectPolicy stabilizationWindowSeconds tolerance',
  },
  'autoscaling.v2.HPAScalingPolicy': { 'zone/replication': 'periodSeconds type value' },
  'autoscaling.v2.MetricSpec': {
    'zone/replication': 'containerResource external object pods resource type',
  },
  'autoscaling.v2.ObjectMetricSource': { 'zone/replication': 'describedObject metric target' },
  'autoscaling.v2.ExternalMetricSource': { 'zone/replication': 'metric target' },
  'autoscaling.v2.PodsMetricSource': { 'zone/replication': 'metric target' },
  'autoscaling.v2.MetricIdentifier': { 'zone/replication': 'name selector' },
  'autoscaling.v2.ResourceMetricSource': { 'zone/replication': 'name target' },
  'autoscaling.v2.ContainerResourceMetricSource': { 'zone/replication': 'container name target' },
  'autoscaling.v2.MetricTarget': {
    'zone/replication': 'averageUtilization averageValue type value',
  },
  'policy.v1.PodDisruptionBudget': { 'zone/replication': 'spec' },
  'policy.v1.PodDisruptionBudgetSpec': {
    'zone/replication': 'maxUnavailable minAvailable selector',
    objects: 'unhealthyPodEvictionPolicy',
  },
};
