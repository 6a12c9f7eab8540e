// Builds the CRI v1 request that creates a container. Pure.

import { join } from 'node:path';
import type {
  ContainerConfig,
  ContainerResources,
  ContainerSecurity,
  ImageMount,
  Mount,
} from '../driver/container-config.ts';
import type { PodConfig } from '../driver/pod-config.ts';
import type { Given } from './cri-client.ts';
import type {
  ContainerConfig as Requested,
  LinuxContainerResources,
  LinuxContainerSecurityContext,
  SecurityProfile,
  Signal,
} from './messages.generated.ts';
import { groupsPolicy, idMappings, LABEL, namespaceOptions, podLabels } from './sandbox-config.ts';

/** Stores which streams the container has, for later attachments. */
const STREAMS_ANNOTATION = 'skein.dev/streams';
/** The image name in the manifest. If it changes later, the container must be replaced. */
const IMAGE_ANNOTATION = 'skein.dev/image';

const STOP_SIGNAL_ANNOTATION = 'skein.dev/container-stop-signal';

export const stopSignalOf = (annotations: Readonly<Record<string, string>>): string | undefined =>
  annotations[STOP_SIGNAL_ANNOTATION];

/** The path below the pod's log directory. */
export const logFile = (name: string, attempt: number): string => join(name, `${attempt}.log`);

/** Whether the container has a terminal. */
export const isTerminal = (annotations: Readonly<Record<string, string>>): boolean =>
  annotations[STREAMS_ANNOTATION] === 'tty';

/** Undefined for containers of older versions, which did not store the name. */
export const imageNameOf = (annotations: Readonly<Record<string, string>>): string | undefined =>
  annotations[IMAGE_ANNOTATION];

/** The properties of the machine that affect all of its containers. */
export interface EngineMachine {
  /** Kernel files that containers must not see. */
  readonly hiddenPaths: readonly string[];
  /** Whether the machine uses cgroup v2, with a single hierarchy. */
  readonly hasUnifiedGroups: boolean;
  /** Whether SELinux decides which files containers may use, by their labels. */
  readonly hasSelinux: boolean;
}

export function containerRequest(
  config: ContainerConfig,
  pod: PodConfig,
  owner: string,
  machine: EngineMachine,
): Given<Requested> {
  const { name, attempt, resources = {}, tty = false, imageName, stopSignal, mounts = [] } = config;
  const ids = idMappings(pod);
  return {
    metadata: { name, attempt },
    image: { image: config.image, userSpecifiedImage: imageName },
    command: config.command,
    args: config.args ?? [],
    workingDir: config.workingDirectory,
    envs: Object.entries(config.environment).map(([key, value]) => ({
      key,
      value: Buffer.from(value),
    })),
    mounts: [
      ...mounts
        .filter(({ isDevice }) => isDevice !== true)
        .map((mount) => ({
          ...requestedMount(mount),
          selinuxRelabel: machine.hasSelinux && mount.isOwned === true,
          // Maps the owners of the files, so that root in the pod can read and write what belongs to root on the machine.
          ...(mount.keepsOwners !== true && { uidMappings: ids, gidMappings: ids }),
        })),
      ...(config.imageMounts ?? []).map(requestedImage),
    ],
    devices: mounts
      .filter(({ isDevice }) => isDevice === true)
      .map(({ hostPath, containerPath, isReadOnly, permissions }) => ({
        hostPath,
        containerPath,
        permissions: permissions || (isReadOnly ? 'r' : 'rwm'),
      })),
    CDIDevices: [...(config.devices ?? []), ...(config.optionalDevices ?? [])].map((device) => ({
      name: device,
    })),
    labels: { ...podLabels(owner, pod), [LABEL.container]: name },
    annotations: {
      ...config.annotations,
      [STREAMS_ANNOTATION]: tty ? 'tty' : 'pipes',
      ...(stopSignal === undefined ? {} : { [STOP_SIGNAL_ANNOTATION]: stopSignal }),
      ...(imageName === undefined ? {} : { [IMAGE_ANNOTATION]: imageName }),
    },
    logPath: logFile(name, attempt),
    stdin: config.stdin ?? false,
    stdinOnce: config.stdinOnce ?? false,
    tty,
    ...(stopSignal === undefined ? {} : { stopSignal: requestedSignal(stopSignal) }),
    linux: {
      resources: {
        ...requestedLimits(resources),
        oomScoreAdj: resources.oomScoreAdjust,
        // If a process is killed for lack of memory, the whole container ends, because the rest would be incomplete.
        ...(machine.hasUnifiedGroups && { unified: { 'memory.oom.group': '1' } }),
      },
      securityContext: securityContext(config, pod, machine.hiddenPaths),
    },
  };
}

/** The resource limits, which can be changed while the container runs. */
export const requestedLimits = (resources: ContainerResources): Given<LinuxContainerResources> => ({
  cpuShares: resources.cpuShares,
  cpuQuota: resources.cpuQuotaUs,
  cpuPeriod: resources.cpuPeriodUs,
  memoryLimitInBytes: resources.memoryLimitBytes,
});

const PROPAGATION = {
  none: 'PROPAGATION_PRIVATE',
  'to-container': 'PROPAGATION_HOST_TO_CONTAINER',
  both: 'PROPAGATION_BIDIRECTIONAL',
} as const;

/** CRI writes `SIGRTMIN+3` as SIGRTMINPLUS3. */
export const requestedSignal = (name: string): Signal =>
  `SIGNAL_${name.replace('+', 'PLUS').replace('-', 'MINUS')}` as Signal;

const requestedMount = ({ hostPath, containerPath, isReadOnly, propagation = 'none' }: Mount) => ({
  hostPath,
  containerPath,
  readonly: isReadOnly,
  propagation: PROPAGATION[propagation],
});

const requestedImage = ({ image, imageName, subPath, containerPath }: ImageMount) => ({
  image: { image, userSpecifiedImage: imageName },
  imageSubPath: subPath,
  containerPath,
  readonly: true,
});

const READ_ONLY = ['/proc/bus', '/proc/fs', '/proc/irq', '/proc/sys', '/proc/sysrq-trigger'];

function securityContext(
  { security = {}, target }: ContainerConfig,
  pod: PodConfig,
  hiddenPaths: readonly string[],
): Given<LinuxContainerSecurityContext> {
  const { user, userName, group, isPrivileged = false, seesWholeProc = false } = security;
  const hasUser = user !== undefined || userName !== undefined;
  return {
    privileged: isPrivileged,
    namespaceOptions: {
      ...namespaceOptions(pod),
      ...(target === undefined ? {} : { pid: 'TARGET', targetId: target }),
    },
    ...(user === undefined ? {} : { runAsUser: { value: user } }),
    ...(userName === undefined ? {} : { runAsUsername: userName }),
    // Engines accept a group only together with a user.
    ...(group === undefined || !hasUser ? {} : { runAsGroup: { value: group } }),
    supplementalGroups: security.supplementalGroups ?? [],
    supplementalGroupsPolicy: groupsPolicy(pod),
    selinuxOptions: security.selinux,
    readonlyRootfs: security.hasReadOnlyRoot ?? false,
    noNewPrivs: security.hasNoNewPrivileges ?? false,
    capabilities: {
      addCapabilities: security.addedCapabilities ?? [],
      dropCapabilities: security.droppedCapabilities ?? [],
    },
    ...(isPrivileged || seesWholeProc
      ? {}
      : { maskedPaths: hiddenPaths, readonlyPaths: READ_ONLY }),
    seccomp: seccompProfile(security.seccomp),
    apparmor: apparmorProfile(security.apparmor),
  };
}

function seccompProfile(seccomp: ContainerSecurity['seccomp']): Given<SecurityProfile> {
  if (typeof seccomp === 'object') {
    return { profileType: 'Localhost', localhostRef: seccomp.path };
  }
  // The default in Kubernetes when the pod sets no profile.
  return { profileType: seccomp === 'runtime-default' ? 'RuntimeDefault' : 'Unconfined' };
}

/** Undefined stands for the engine's default profile, if the machine has AppArmor. */
function apparmorProfile(
  apparmor: ContainerSecurity['apparmor'],
): Given<SecurityProfile> | undefined {
  if (apparmor === undefined) return undefined;
  if (typeof apparmor === 'object') {
    return { profileType: 'Localhost', localhostRef: apparmor.name };
  }
  return { profileType: apparmor === 'runtime-default' ? 'RuntimeDefault' : 'Unconfined' };
}
