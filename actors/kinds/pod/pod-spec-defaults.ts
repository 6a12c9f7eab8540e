// Fills in the defaults of a pod's spec, for pods and for pod templates.

import type {
  Container,
  EnvVar,
  HTTPGetAction,
  PodSpec,
  Probe,
  Volume,
} from 'kubernetes-types/core/v1.d.ts';
import { pullPolicyOf } from '../values/image-reference.ts';
import { setClaimDefaults } from '../core/persistent-volume-claim.ts';
import { imageSourceOf } from './pod-images.ts';
import { setSourceDefaults } from './volume-source-defaults.ts';

/** 0644, the mode of files made from objects. */
const FILE_MODE = 0o644;
const TOKEN_SECONDS = 3_600;

export function setPodSpecDefaults(spec: PodSpec): void {
  spec.restartPolicy ??= 'Always';
  spec.dnsPolicy ??= 'ClusterFirst';
  spec.schedulerName ??= 'default-scheduler';
  spec.securityContext ??= {};
  spec.terminationGracePeriodSeconds ??= 30;
  if (spec.terminationGracePeriodSeconds < 0) spec.terminationGracePeriodSeconds = 1;
  for (const sysctl of spec.securityContext.sysctls ?? []) sysctl.value ??= '';
  const account = spec.serviceAccountName ?? spec.serviceAccount;
  if (account !== undefined) {
    spec.serviceAccountName = account;
    spec.serviceAccount = account;
  }
  for (const container of [...(spec.initContainers ?? []), ...(spec.containers ?? [])]) {
    setContainerDefaults(container, spec.hostNetwork === true);
  }
  for (const container of spec.ephemeralContainers ?? []) setContainerDefaults(container, false);
  for (const volume of spec.volumes ?? []) setVolumeDefaults(volume);
}

function setContainerDefaults(container: Container, hostNetwork: boolean): void {
  container.imagePullPolicy ||= pullPolicyOf(container.image ?? '');
  container.terminationMessagePath ??= '/dev/termination-log';
  container.terminationMessagePolicy ??= 'File';
  container.resources ??= {};
  for (const port of container.ports ?? []) {
    port.protocol ??= 'TCP';
    if (hostNetwork) port.hostPort ??= port.containerPort;
  }
  for (const variable of container.env ?? []) setFieldRefDefaults(variable.valueFrom);
  for (const probe of [container.livenessProbe, container.readinessProbe, container.startupProbe]) {
    if (probe !== undefined) setProbeDefaults(probe);
  }
  for (const handler of [container.lifecycle?.postStart, container.lifecycle?.preStop]) {
    if (handler?.httpGet !== undefined) setHttpGetDefaults(handler.httpGet);
  }
}

function setProbeDefaults(probe: Probe): void {
  probe.timeoutSeconds ||= 1;
  probe.periodSeconds ||= 10;
  probe.successThreshold ||= 1;
  probe.failureThreshold ||= 3;
  if (probe.httpGet !== undefined) setHttpGetDefaults(probe.httpGet);
  if (probe.grpc !== undefined) probe.grpc.service ??= '';
}

function setHttpGetDefaults(action: HTTPGetAction): void {
  action.path ||= '/';
  action.scheme ||= 'HTTP';
  for (const header of action.httpHeaders ?? []) header.value ??= '';
}

function setFieldRefDefaults(
  source: Pick<NonNullable<EnvVar['valueFrom']>, 'fieldRef'> | undefined,
): void {
  if (source?.fieldRef !== undefined) source.fieldRef.apiVersion ||= 'v1';
}

function setVolumeDefaults(volume: Volume): void {
  if (Object.keys(volume).every((key) => key === 'name')) volume.emptyDir = {};
  if (volume.secret !== undefined) volume.secret.defaultMode ??= FILE_MODE;
  if (volume.configMap !== undefined) volume.configMap.defaultMode ??= FILE_MODE;
  setSourceDefaults(volume);
  const image = imageSourceOf(volume);
  if (image !== undefined) image.pullPolicy ||= pullPolicyOf(image.reference ?? '');
  const claim = volume.ephemeral?.volumeClaimTemplate;
  if (claim !== undefined) setClaimDefaults((claim.spec ??= {}));
  if (volume.downwardAPI !== undefined) {
    volume.downwardAPI.defaultMode ??= FILE_MODE;
    for (const item of volume.downwardAPI.items ?? []) setFieldRefDefaults(item);
  }
  if (volume.projected === undefined) return;
  volume.projected.defaultMode ??= FILE_MODE;
  for (const source of volume.projected.sources ?? []) {
    if (source.serviceAccountToken !== undefined) {
      source.serviceAccountToken.expirationSeconds ??= TOKEN_SECONDS;
    }
    for (const item of source.downwardAPI?.items ?? []) setFieldRefDefaults(item);
  }
}
