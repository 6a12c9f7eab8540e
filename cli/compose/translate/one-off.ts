// The pod of `skein compose run`: a service's container with another command, which gets none of its traffic. Pure.

import type { Container, PodSpec, VolumeMount } from 'kubernetes-types/core/v1.d.ts';
import { literal } from './container.ts';
import type { AppService, KubeObject } from './context.ts';
import { containerPath } from './extension.ts';
import { compact, objectName, REVISION_LABEL, SERVICE_LABEL } from './names.ts';
import { templateOf } from './pod-template.ts';
import { FILE_OWNERS, HOST_DEVICES, ULIMITS, UMASK } from '../../../actors/index.ts';

export const ONE_OFF = 'skein.dev/compose-one-off';

export interface OneOff {
  readonly name: string;
  /** Replaces the image's entrypoint, and with it the service's command. */
  readonly entrypoint: string | undefined;
  /** Empty for the service's own command. */
  readonly command: readonly string[];
  readonly workingDir: string | undefined;
  readonly labels?: Readonly<Record<string, string>>;
  /** Paths in the container that get an empty folder in place of the service's mount. */
  readonly scratchPaths?: readonly string[];
  readonly stdin: boolean;
  readonly tty: boolean;
}

/** As under Docker, the new container does not share the anonymous volumes of the service's container. */
function withoutAnonymousVolumes({ workload, claims }: AppService): PodSpec {
  const spec = templateOf(workload).spec!;
  const container = spec.containers[0]!;
  const names = claims.filter((one) => one.isAnonymous).map(({ claim }) => objectName(claim));
  const isShared = ({ name }: { readonly name: string }): boolean => !names.includes(name);
  const volumes = spec.volumes?.filter(isShared) ?? [];
  if (container.securityContext?.readOnlyRootFilesystem === true)
    return { ...spec, volumes: [...volumes, ...names.map((name) => ({ name, emptyDir: {} }))] };
  const volumeMounts = container.volumeMounts?.filter(isShared) ?? [];
  return { ...spec, volumes, containers: [{ ...container, volumeMounts }] };
}

export function oneOffPod(service: AppService, run: OneOff): KubeObject {
  const { workload } = service;
  const { metadata } = templateOf(workload);
  const spec = withoutAnonymousVolumes(service);
  const {
    startupProbe: _s,
    readinessProbe: _r,
    lifecycle: _l,
    ports: _p,
    ...own
  } = spec.containers[0]!;
  const isOwnCommand = run.command.length === 0 && run.entrypoint === undefined;
  const scratch = (run.scratchPaths ?? []).map((mountPath, index) => ({
    name: `run-${index}`,
    mountPath,
  }));
  const isReplaced = ({ mountPath }: VolumeMount): boolean =>
    scratch.some((one) => one.mountPath === containerPath(mountPath));
  const container = compact<Container>({
    ...own,
    volumeMounts: [...(own.volumeMounts ?? []).filter((mount) => !isReplaced(mount)), ...scratch],
    command: run.entrypoint === undefined ? own.command : [literal(run.entrypoint)],
    args: isOwnCommand ? own.args : run.command.map(literal),
    workingDir: run.workingDir ?? own.workingDir,
    stdin: run.stdin || undefined,
    stdinOnce: run.stdin || undefined,
    tty: run.tty || undefined,
  });
  // Services select by `app`. The service's label subjects the pod to its network policy, but a DaemonSet would adopt it.
  const dropped = [
    'app',
    REVISION_LABEL,
    ...(workload.kind === 'DaemonSet' ? [SERVICE_LABEL] : []),
  ];
  const labels = Object.entries(metadata!.labels!).filter(([label]) => !dropped.includes(label));
  const access = Object.entries(metadata!.annotations ?? {}).filter(([key]) =>
    [FILE_OWNERS, HOST_DEVICES, ULIMITS, UMASK].includes(key),
  );
  const { topologySpreadConstraints: _t, ...settings } = spec;
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: compact({
      name: run.name,
      labels: { ...Object.fromEntries(labels), [ONE_OFF]: 'true' },
      annotations: { ...run.labels, ...Object.fromEntries(access) },
    }),
    spec: {
      ...settings,
      volumes: [...(spec.volumes ?? []), ...scratch.map(({ name }) => ({ name, emptyDir: {} }))],
      containers: [container],
      restartPolicy: 'Never',
      // The Services of a project that 0.3.0 deployed select the pod. Nothing sets this condition, so it is no endpoint.
      readinessGates: [{ conditionType: ONE_OFF }],
    },
  };
}
