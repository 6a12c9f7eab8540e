// Builds the CRI v1 configuration of a pod's sandbox, and reads it back from an engine after a restart. Pure.

import { join } from 'node:path';
import { orUndefined } from '../../../../runtime/index.ts';
import type { HostPort, PodConfig } from '../driver/pod-config.ts';
import type { Given } from './cri-client.ts';
import type {
  IDMapping,
  NamespaceOption,
  PodSandboxConfig,
  SupplementalGroupsPolicy,
} from './messages.generated.ts';

/** Kubernetes' labels, by which other tools recognise the pod of a container. */
export const LABEL = {
  podName: 'io.kubernetes.pod.name',
  podNamespace: 'io.kubernetes.pod.namespace',
  podUid: 'io.kubernetes.pod.uid',
  container: 'io.kubernetes.container.name',
  /** The peer that created the sandbox, because an engine may also run pods of other peers or programs. */
  owner: 'skein.dev/owner',
} as const;

/** The pod's configuration as JSON, for this peer after a restart. */
const CONFIG_ANNOTATION = 'skein.dev/pod-config';

export const podLabels = (owner: string, { uid, name, namespace }: PodConfig) => ({
  [LABEL.podName]: name,
  [LABEL.podNamespace]: namespace,
  [LABEL.podUid]: uid,
  [LABEL.owner]: owner,
});

/** The same structure as /var/log/pods, which log collectors expect. */
export const podLogDirectory = (logs: string, { uid, name, namespace }: PodConfig): string =>
  join(logs, `${namespace}_${name}_${uid}`);

/** `attempt` distinguishes the sandboxes of a pod; `cgroupParent` is the engine's name for the group. */
export function sandboxConfig(
  config: PodConfig,
  given: { owner: string; logs: string; attempt: number; cgroupParent: string | undefined },
): Given<PodSandboxConfig> {
  const { uid, name, namespace, namespaces, hostPorts = [], security = {} } = config;
  const { owner, logs, attempt, cgroupParent } = given;
  return {
    metadata: { uid, name, namespace, attempt },
    // A pod in the machine's network cannot change the machine's name.
    hostname: namespaces?.network === 'node' ? '' : config.hostname,
    logDirectory: podLogDirectory(logs, config),
    dnsConfig: config.dns,
    portMappings: hostPorts.map(portMapping),
    labels: podLabels(owner, config),
    annotations: { [CONFIG_ANNOTATION]: JSON.stringify(config) },
    linux: {
      cgroupParent,
      sysctls: config.sysctls,
      securityContext: {
        namespaceOptions: namespaceOptions(config),
        seccomp: { profileType: 'RuntimeDefault' },
        // Engines refuse a privileged container if its sandbox was not created as privileged.
        privileged: security.isPrivileged ?? false,
        selinuxOptions: security.selinux,
        supplementalGroupsPolicy: groupsPolicy(config),
      },
    },
  };
}

const portMapping = ({ protocol, containerPort, hostPort, hostIP }: HostPort) => ({
  protocol,
  containerPort,
  hostPort,
  hostIp: hostIP,
});

const MODES = { pod: 'POD', node: 'NODE', container: 'CONTAINER' } as const;

/** The sandbox and all of its containers use the same options. */
export function namespaceOptions(config: PodConfig): Given<NamespaceOption> {
  const { network = 'pod', processes = 'container', ipc = 'pod' } = config.namespaces ?? {};
  const ids = idMappings(config);
  return {
    network: MODES[network],
    pid: MODES[processes],
    ipc: MODES[ipc],
    ...(ids.length === 0 ? {} : { usernsOptions: { mode: 'POD', uids: ids, gids: ids } }),
  };
}

/** Maps the pod's user and group ids to those of the machine. Empty if they are the same. */
export const idMappings = ({ userIds }: PodConfig): readonly IDMapping[] =>
  userIds === undefined ? [] : [{ hostId: userIds.first, containerId: 0, length: userIds.count }];

export const groupsPolicy = ({ security }: PodConfig): SupplementalGroupsPolicy =>
  security?.hasOnlyNamedGroups === true ? 'Strict' : 'Merge';

/** Undefined for a sandbox that this program did not create, or whose annotation was damaged. */
export const podConfigOf = (annotations: Readonly<Record<string, string>>): PodConfig | undefined =>
  orUndefined(() => JSON.parse(annotations[CONFIG_ANNOTATION] ?? '') as PodConfig);
