// Which component acts on each field of a pod, apart from its volumes.

import type { EffectTable, Idle } from './effects.ts';

const NO_WINDOWS: Idle = { instead: 'there are no Windows nodes' };

const CONTAINER =
  'args command env envFrom image imagePullPolicy lifecycle livenessProbe name ports readinessProbe resources ' +
  'restartPolicy restartPolicyRules securityContext startupProbe stdin stdinOnce terminationMessagePath ' +
  'terminationMessagePolicy tty volumeDevices volumeMounts workingDir';
const RESIZE: Idle = { instead: 'such containers have no resources of their own' };

export const POD_EFFECTS: EffectTable = {
  'core.v1.Pod': { 'node/containers': 'spec' },
  'core.v1.PodTemplate': { clients: 'template' },
  'core.v1.PodTemplateSpec': { 'zone/replication': 'spec' },
  'core.v1.PodSpec': {
    'node/containers':
      'activeDeadlineSeconds containers dnsConfig dnsPolicy enableServiceLinks ephemeralContainers hostAliases ' +
      'hostIPC hostNetwork hostPID hostUsers hostname initContainers nodeName os priority ' +
      'readinessGates resources restartPolicy securityContext serviceAccountName setHostnameAsFQDN ' +
      'shareProcessNamespace subdomain terminationGracePeriodSeconds volumes',
    objects:
      'automountServiceAccountToken imagePullSecrets overhead preemptionPolicy priorityClassName runtimeClassName ' +
      'serviceAccount',
    'zone/scheduling':
      'affinity nodeSelector schedulerName schedulingGates tolerations topologySpreadConstraints',
    kinds: 'hostnameOverride resourceClaims',
    nobody: {
      evictionResponders: { instead: 'pods are evicted without them' },
      schedulingGroup: { instead: 'use a Job with the annotation `skein.dev/gang`' },
    },
  },

  'core.v1.Affinity': { 'zone/scheduling': 'nodeAffinity podAffinity podAntiAffinity' },
  'core.v1.PodAffinity': {
    'zone/scheduling':
      'preferredDuringSchedulingIgnoredDuringExecution requiredDuringSchedulingIgnoredDuringExecution',
  },
  'core.v1.PodAntiAffinity': {
    'zone/scheduling':
      'preferredDuringSchedulingIgnoredDuringExecution requiredDuringSchedulingIgnoredDuringExecution',
  },
  'core.v1.WeightedPodAffinityTerm': { 'zone/scheduling': 'podAffinityTerm weight' },
  'core.v1.PodAffinityTerm': {
    'zone/scheduling':
      'labelSelector matchLabelKeys mismatchLabelKeys namespaceSelector namespaces topologyKey',
  },
  'core.v1.TopologySpreadConstraint': {
    'zone/scheduling':
      'labelSelector matchLabelKeys maxSkew minDomains nodeAffinityPolicy nodeTaintsPolicy topologyKey ' +
      'whenUnsatisfiable',
  },
  'core.v1.NodeAffinity': {
    'zone/scheduling':
      'preferredDuringSchedulingIgnoredDuringExecution requiredDuringSchedulingIgnoredDuringExecution',
  },
  'core.v1.PreferredSchedulingTerm': { 'zone/scheduling': 'preference weight' },
  'core.v1.NodeSelector': { kinds: 'nodeSelectorTerms' },
  'core.v1.NodeSelectorTerm': { kinds: 'matchExpressions matchFields' },
  'core.v1.NodeSelectorRequirement': { kinds: 'key operator values' },
  'core.v1.Toleration': {
    kinds: 'effect key operator value',
    'zone/replication': 'tolerationSeconds',
  },
  'core.v1.PodSchedulingGate': { 'zone/scheduling': 'name' },

  'core.v1.Container': { 'node/containers': `${CONTAINER} resizePolicy` },
  'core.v1.ContainerResizePolicy': { 'node/containers': 'resourceName restartPolicy' },
  'core.v1.EphemeralContainer': {
    'node/containers': `${CONTAINER} targetContainerName`,
    nobody: { resizePolicy: RESIZE },
  },
  'core.v1.ContainerPort': { 'node/containers': 'containerPort hostIP hostPort name protocol' },
  'core.v1.ContainerRestartRule': {
    'node/containers': 'exitCodes',
    nobody: {
      action: { instead: 'a rule restarts its own container or none', unless: ['Restart'] },
    },
  },
  'core.v1.ContainerRestartRuleOnExitCodes': { 'node/containers': 'operator values' },
  'core.v1.ResourceRequirements': {
    'node/containers': 'limits requests',
    kinds: 'claims',
  },

  'core.v1.EnvVar': { 'node/containers': 'name value valueFrom' },
  'core.v1.EnvVarSource': {
    'node/containers': 'configMapKeyRef fieldRef resourceFieldRef secretKeyRef',
    nobody: { fileKeyRef: { instead: 'the container does not start' } },
  },
  'core.v1.ConfigMapKeySelector': { 'node/containers': 'key name optional' },
  'core.v1.SecretKeySelector': { 'node/containers': 'key name optional' },
  'core.v1.ObjectFieldSelector': { 'node/containers': 'fieldPath', api: 'apiVersion' },
  'core.v1.ResourceFieldSelector': { 'node/containers': 'containerName divisor resource' },
  'core.v1.EnvFromSource': { 'node/containers': 'configMapRef prefix secretRef' },
  'core.v1.ConfigMapEnvSource': { 'node/containers': 'name optional' },
  'core.v1.SecretEnvSource': { 'node/containers': 'name optional' },

  'core.v1.Lifecycle': { 'node/containers': 'postStart preStop stopSignal' },
  'core.v1.LifecycleHandler': { 'node/containers': 'exec httpGet sleep tcpSocket' },
  'core.v1.Probe': {
    'node/containers':
      'exec failureThreshold grpc httpGet initialDelaySeconds periodSeconds successThreshold tcpSocket ' +
      'terminationGracePeriodSeconds timeoutSeconds',
  },
  'core.v1.ExecAction': { 'node/containers': 'command' },
  'core.v1.GRPCAction': {
    'node/containers': 'port service',
    nobody: { mode: { instead: 'probes use no TLS', unless: ['Plaintext'] } },
  },
  'core.v1.HTTPGetAction': {
    'node/containers': 'host httpHeaders path port scheme',
    nobody: { protocol: { instead: 'probes use HTTP/1.1', unless: ['HTTP1'] } },
  },
  'core.v1.HTTPHeader': { 'node/containers': 'name value' },
  'core.v1.SleepAction': { 'node/containers': 'seconds' },
  'core.v1.TCPSocketAction': { 'node/containers': 'host port' },

  'core.v1.PodSecurityContext': {
    'node/containers':
      'appArmorProfile fsGroup fsGroupChangePolicy runAsGroup runAsNonRoot runAsUser seLinuxOptions seccompProfile ' +
      'supplementalGroups supplementalGroupsPolicy sysctls',
    nobody: {
      seLinuxChangePolicy: { instead: 'files of volumes keep their labels', unless: ['Recursive'] },
      windowsOptions: NO_WINDOWS,
    },
  },
  'core.v1.SecurityContext': {
    'node/containers':
      'allowPrivilegeEscalation appArmorProfile capabilities privileged procMount readOnlyRootFilesystem runAsGroup ' +
      'runAsNonRoot runAsUser seLinuxOptions seccompProfile',
    nobody: { windowsOptions: NO_WINDOWS },
  },
  'core.v1.AppArmorProfile': { 'node/containers': 'localhostProfile type' },
  'core.v1.Capabilities': { 'node/containers': 'add drop' },
  'core.v1.SELinuxOptions': { 'node/containers': 'level role type user' },
  'core.v1.SeccompProfile': { 'node/containers': 'localhostProfile type' },
  'core.v1.Sysctl': { 'node/containers': 'name value' },

  'core.v1.PodDNSConfig': { 'node/containers': 'nameservers options searches' },
  'core.v1.PodDNSConfigOption': { 'node/containers': 'name value' },
  'core.v1.HostAlias': { 'node/containers': 'hostnames ip' },
  'core.v1.LocalObjectReference': { 'node/containers': 'name' },
  'core.v1.PodOS': { 'node/containers': 'name' },
  'core.v1.PodReadinessGate': { 'node/containers': 'conditionType' },
};
