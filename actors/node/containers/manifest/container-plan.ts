// Builds the configurations of a pod's sandbox and containers from its manifest and its node. Pure.
//
//   pod + node                                     -> PodConfig
//   pod + container + node + sandbox + mounts ...  -> ContainerConfig
//        command, variables    container-environment.ts
//        limits and shares     container-resources.ts
//        users and rights      container-security.ts

import type { Container } from 'kubernetes-types/core/v1.d.ts';
import { failed, ok, SkeinError, type Result } from '../../../../runtime/index.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { lastingContainers } from '../../../kinds/pod/lasting-containers.ts';
import { isMarkedSingleWriter } from '../../../kinds/pod/single-writer.ts';
import { hasRuntimeClass, runtimeHandlerOf } from '../../../objects/containers/runtime-handler.ts';
import type { ContainerConfig, Mount, ImageMount } from '../driver/container-config.ts';
import type { PodSandbox } from '../driver/container-driver.ts';
import { containerCommand, type PodContext } from './container-environment.ts';
import { podLimitsOf, podSharesOf, resourcesOf, type NodeMemory } from './container-resources.ts';
import { podSecurityOf, securityOf } from './container-security.ts';
import type { HeldImage } from '../../../objects/images/image-store.ts';
import type { DnsConfig, HostPort, PodConfig, PodNamespaces } from '../driver/pod-config.ts';
import { volumeImagesOf, type VolumeImages } from './container-images.ts';
import { subPathsOf } from './mount-sub-path.ts';
import { cgroupParentOf, maySwap } from './pod-cgroup.ts';
import { isComposePod } from '../../../kinds/pod/compose-pod.ts';
import { isIpv4 } from '../../../values/ip-addresses.ts';
import { dnsConfigOf, type ClusterDns } from './pod-dns.ts';
import { kernelHostname } from './pod-hostname.ts';
import { graceMsOf } from '../pod/pod-state.ts';
import { declaredPorts } from '../pod/prober.ts';
import { processSettingsOf } from '../../../kinds/pod/process-settings.ts';

/** The facts about its node that a pod may need. */
export interface PodNode extends NodeMemory {
  readonly name: string;
  readonly hostIP: string;
  /** HOST:PORT of the API server of the node's peer. */
  readonly api?: string | undefined;
  /** The domain of Services and of pods with a subdomain, such as `cluster.local`. */
  readonly clusterDomain: string;
  /** Absent when there is no DNS server for cluster names; pods then use the machine's own. */
  readonly clusterDns?: ClusterDns | undefined;
  /** The machine's own DNS settings. */
  readonly dns: DnsConfig;
}

/** What must exist before a container can be created. */
export interface ContainerInputs {
  readonly node: PodNode;
  /** The objects from which the container's environment variables are read. */
  readonly objects: Pick<ObjectView, 'get' | 'list'>;
  readonly sandbox: Pick<PodSandbox, 'address' | 'otherAddress' | 'ports'>;
  readonly mounts: readonly Mount[];
  /** Undefined when the driver runs programs of the machine. */
  readonly image: HeldImage | undefined;
  /** Required if the container has image volumes. */
  readonly volumeImages?: VolumeImages;
  /**
   * For an ephemeral container: the id of the instance whose pid namespace it joins. Undefined for other containers.
   */
  readonly target: string | undefined;
}

/** Errors are shown with the reason FailedCreatePodSandBox. */
export function podConfigOf(
  pod: Stored<'Pod'>,
  node: PodNode,
  objects: Pick<ObjectView, 'get'>,
): Result<PodConfig> {
  const { metadata, spec } = pod;
  const hostname = kernelHostname(pod, node.clusterDomain);
  if (!hostname.ok) return hostname;
  if (!hasRuntimeClass(pod, objects)) {
    const sentence = `RuntimeClass "${spec?.runtimeClassName}" not found`;
    return failed(new SkeinError('not-found', sentence));
  }
  const runtimeHandler = runtimeHandlerOf(pod, objects);
  const dns = dnsConfigOf(pod, node.clusterDns, node.dns);
  const hasOwnLoopback = isComposePod(pod) && spec?.hostNetwork !== true;
  const embeddedDns = hasOwnLoopback ? node.clusterDns?.servers.find(isIpv4) : undefined;
  const hostPorts = hostPortsOf(pod);
  const sysctls = spec?.securityContext?.sysctls ?? [];
  const security = podSecurityOf(pod);
  const limits = podLimitsOf(pod);
  return ok({
    uid: metadata.uid,
    name: metadata.name,
    namespace: metadata.namespace,
    hostname: hostname.value,
    ports: declaredPorts(pod),
    graceMs: graceMsOf(pod),
    namespaces: namespacesOf(pod),
    ...(runtimeHandler === undefined ? {} : { runtimeHandler }),
    ...(dns === undefined ? {} : { dns }),
    ...(embeddedDns === undefined ? {} : { embeddedDns }),
    cgroupParent: cgroupParentOf(pod),
    cpuShares: podSharesOf(pod),
    ...(Object.keys(limits).length > 0 && { limits }),
    forbidsSwap: !maySwap(pod),
    ...(hostPorts.length === 0 ? {} : { hostPorts }),
    ...(security === undefined ? {} : { security }),
    ...(sysctls.length === 0
      ? {}
      : { sysctls: Object.fromEntries(sysctls.map(({ name, value }) => [name, value])) }),
  });
}

/** Errors: those of a subPath. */
function imageMountsOf(
  pod: Stored<'Pod'>,
  container: Container,
  held: VolumeImages,
  context: PodContext,
): Result<readonly ImageMount[]> {
  const mounts: ImageMount[] = [];
  const subPathOf = subPathsOf(pod, container, context);
  for (const { image: imageName, volume } of volumeImagesOf(pod, container)) {
    for (const mount of container.volumeMounts!.filter(({ name }) => name === volume)) {
      const subPath = subPathOf(mount);
      if (!subPath.ok) return subPath;
      const image = held.get(mount.name)!.id;
      mounts.push({ image, imageName, subPath: subPath.value, containerPath: mount.mountPath });
    }
  }
  return ok(mounts);
}

/** Errors are shown with the reason CreateContainerConfigError. */
export function containerConfigOf(
  pod: Stored<'Pod'>,
  container: Container,
  attempt: number,
  inputs: ContainerInputs,
): Result<ContainerConfig> {
  const { node, sandbox, mounts, image, volumeImages = new Map(), target, objects } = inputs;
  const own = kernelHostname(pod, node.clusterDomain);
  const hostname = image !== undefined && own.ok ? own.value || node.name : undefined;
  const context = {
    nodeName: node.name,
    hostIP: node.hostIP,
    hostname,
    api: node.api,
    objects,
    sandbox,
  };
  const command = containerCommand(pod, container, context);
  if (!command.ok) return command;
  // This field exists since Kubernetes 1.33, but not in the type declarations.
  const { stopSignal } = (container.lifecycle ?? {}) as { readonly stopSignal?: string };
  const security = securityOf(pod, container, image);
  if (!security.ok) return security;
  const imageMounts = imageMountsOf(pod, container, volumeImages, context);
  if (!imageMounts.ok) return imageMounts;
  return ok({
    podUid: pod.metadata.uid,
    name: container.name,
    attempt,
    image: image?.id ?? container.image ?? '',
    ...(container.image === undefined ? {} : { imageName: container.image }),
    ...command.value,
    workingDirectory: container.workingDir ?? '',
    stdin: container.stdin ?? false,
    stdinOnce: container.stdinOnce ?? false,
    tty: container.tty ?? false,
    mounts,
    ...(imageMounts.value.length === 0 ? {} : { imageMounts: imageMounts.value }),
    resources: resourcesOf(pod, container, node),
    security: security.value,
    ...(container.name === pod.spec?.containers[0]?.name && processSettingsOf(pod)),
    ...(stopSignal === undefined ? {} : { stopSignal }),
    ...(target === undefined ? {} : { target }),
    // The zone creates a successor only after the last change of this pod, so the successor gets a higher revision.
    ...(isMarkedSingleWriter(pod) ? { fencingToken: pod.metadata.resourceVersion ?? '' } : {}),
  });
}

function namespacesOf({ spec }: Stored<'Pod'>): PodNamespaces {
  return {
    network: spec?.hostNetwork === true ? 'node' : 'pod',
    processes:
      spec?.hostPID === true ? 'node' : spec?.shareProcessNamespace === true ? 'pod' : 'container',
    ipc: spec?.hostIPC === true ? 'node' : 'pod',
    ...(spec?.hostUsers === false && { users: 'pod' }),
  };
}

/** A pod in the machine's own network needs no forwarded ports. */
function hostPortsOf({ spec }: Stored<'Pod'>): readonly HostPort[] {
  if (spec?.hostNetwork === true) return [];
  return lastingContainers(spec).flatMap(({ ports }) =>
    (ports ?? []).flatMap(({ containerPort, hostPort = 0, hostIP = '', protocol = 'TCP' }) =>
      hostPort === 0
        ? []
        : [{ protocol: protocol as HostPort['protocol'], containerPort, hostPort, hostIP }],
    ),
  );
}
