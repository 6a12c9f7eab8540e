// Translates a Compose service into a Deployment, a DaemonSet, a Job or CronJobs.

import type { DeploymentStrategy } from 'kubernetes-types/apps/v1.d.ts';
import type { Container, PodSpec, PodTemplateSpec } from 'kubernetes-types/core/v1.d.ts';
import {
  READY_ON_RESPONSE,
  runsDatabaseServer,
  UNEXPECTEDLY,
  hookAnnotation,
  MAY_COMPLETE,
  FILE_OWNERS,
} from '../../../actors/index.ts';
import type { KeyPath } from '../project.ts';
import type { ClaimMount, KubeObject, ServiceContext } from './context.ts';
import { cronJobsOf } from './cron-jobs.ts';
import { deployedWorkloads, withNextPods } from './deployed.ts';
import { EXTENSION } from './extension.ts';
import { compact, hashOf, metadataOf, REVISION_LABEL, selectorOf } from './names.ts';
import { networkLabels } from './networks.ts';
import { deviceAnnotations } from './host-mounts.ts';
import { keepsRunning, OBSERVATIONS, OBSERVED } from './observations.ts';
import { templateOf } from './pod-template.ts';
import { replacesProxy } from './proxy/docker-clients.ts';
import { isProxyLabel } from './proxy/handover.ts';
import { isOneShot, isServer, awaitedConditions } from './role.ts';
import { aliasesOf, fullHostName, generatedNames } from './services.ts';
import { withWritersMark } from './volume-sharing.ts';
import { hasVariable } from './concealment.ts';
import { servedUrlOf } from './health.ts';
import { processAnnotations } from './process-settings.ts';

/** Earlier revisions keep their images and uploads, for `skein rollout undo`. */
const HISTORY_LIMIT = 3;
/** Without a probe, a container that exits at once would count as ready, and replace a working one. */
const MIN_READY_SECONDS = 3;
/** For `restart: on-failure` without a number. */
const JOB_RETRIES = 6;
const ANNOTATION_KEY = /^([a-z\d]([-a-z\d.]*[a-z\d])?\/)?[a-z\d]([-\w.]{0,61}[a-z\d])?$/i;

/** Whether an exit with 0 would be a fault: others wait for the service's health, or its last version has kept running. */
const isExpectedToRun = (context: ServiceContext): boolean =>
  awaitedConditions(context).includes('service_healthy') ||
  deployedWorkloads(context).some(
    (workload) =>
      (workload.status?.readyReplicas ?? workload.status?.numberReady ?? 0) > 0 ||
      templateOf(workload).metadata?.annotations?.[MAY_COMPLETE] === UNEXPECTEDLY,
  );

/** Under Compose, only `always` and `unless-stopped` restart a container that has exited with 0. */
function completionOf(context: ServiceContext, container: Container): string | undefined {
  const { service, extension, routes } = context;
  const { restart, deploy } = service;
  const { condition } = deploy?.restart_policy ?? {};
  const isAlways =
    condition === undefined ? /^(always|unless-stopped)$/.test(restart ?? '') : condition === 'any';
  if (isAlways || extension.job !== undefined) return undefined;
  if (!isServer(context)) return 'true';
  // A site is no task, and neither is the server of a database.
  if ((extension.host ?? routes[0]) !== undefined || runsDatabaseServer(container))
    return undefined;
  return withNextPods(context, MAY_COMPLETE, isExpectedToRun(context) ? UNEXPECTEDLY : 'true');
}

function firstResponseOf(
  context: ServiceContext,
  { readinessProbe }: Container,
): string | undefined {
  const url = readinessProbe?.tcpSocket && servedUrlOf(context);
  return url && withNextPods(context, READY_ON_RESPONSE, url);
}

/** What a long-running service needs beyond Kubernetes' rules, to behave as it does under Docker. */
function behaviourOf(context: ServiceContext, container: Container): Record<string, string> {
  const { name, service } = context;
  const [short = '', domain] = service.hostname?.toLowerCase().split('.') ?? [];
  const names = [
    // `hostname -f` prints the first name.
    ...fullHostName(service),
    name,
    ...aliasesOf(context),
    ...(domain === undefined ? [] : [short]),
    ...generatedNames(context),
  ];
  // A name with `dnsrr` is used to find the other replicas.
  const isOwnName = service.deploy?.endpoint_mode !== 'dnsrr' && service.network_mode !== 'host';
  return compact<Record<string, string>>({
    [MAY_COMPLETE]: completionOf(context, container),
    [READY_ON_RESPONSE]: firstResponseOf(context, container),
    // A health check that calls the service by name must reach its own container, and not the previous version.
    'skein.dev/own-names': isOwnName ? names.join() : undefined,
  });
}

/** An Ingress shows the headers that it adds. Those that only describe the route are public anyway. */
const setsOwnHeader = (label: string, value: string): boolean =>
  /customrequestheaders|customresponseheaders|header(_up|_down)?\b/i.test(label) &&
  !/x-forwarded-|\bhost\b|access-control-|content-security-/i.test(`${label} ${value}`);

/** Compose's labels may have any value, so they become annotations. */
function annotationsOf(
  context: ServiceContext,
  given: Readonly<Record<string, string>> | undefined,
  at: KeyPath,
): Record<string, string> {
  const isKept = ([key, value]: readonly [string, string]): boolean => {
    const path = [...at, key];
    const isSecret = hasVariable(context, path, value) && !/port$/i.test(key);
    const exposed = 'has the value of a variable, which every viewer could read';
    const remedy = 'If it is no secret, write it into the file';
    // A proxy's labels may have password hashes, and a change of a route needs no new pod.
    if (replacesProxy(context.project.model) && isProxyLabel(key)) {
      if (isSecret && setsOwnHeader(key, value)) context.error(path, `${exposed}. ${remedy}`);
      return false;
    }
    if (!ANNOTATION_KEY.test(key)) {
      context.warn('label-left-out', path, 'is not a valid key in Kubernetes, and is left out');
      return false;
    }
    // Unlike a label, an annotation is written for the cluster, and may have an effect there.
    if (isSecret && at[0] === 'annotations') context.error(path, `${exposed}. ${remedy}`);
    else if (isSecret)
      context.warn('label-left-out', path, `${exposed}, and is left out. ${remedy}`);
    return !isSecret;
  };
  return Object.fromEntries(Object.entries(given ?? {}).filter(isKept));
}

/** A dump takes much longer than the default timeout of a hook. */
function backupHook(command: readonly string[] | undefined): Record<string, string> {
  if (command === undefined) return {};
  return {
    [hookAnnotation('pre', 'command')]: JSON.stringify(command),
    [hookAnnotation('pre', 'timeout')]: '1h',
  };
}

/** Two versions must not write to one volume, or listen on the same port of a machine. */
function stopsFirst(
  { service }: ServiceContext,
  replicas: number,
  claims: readonly ClaimMount[],
): boolean {
  const { order } = service.deploy?.update_config ?? {};
  if (order !== undefined) return order === 'stop-first';
  return (
    service.network_mode === 'host' ||
    // A machine rarely has a spare GPU for the new version.
    (service.gpus ?? service.deploy?.resources?.reservations?.devices ?? []).length > 0 ||
    (replicas <= 1 && claims.some(({ isReadOnly }) => !isReadOnly))
  );
}

function strategyOf(
  context: ServiceContext,
  replicas: number,
  claims: readonly ClaimMount[],
): DeploymentStrategy {
  const { parallelism } = context.service.deploy?.update_config ?? {};
  const rolling = (
    maxSurge: number | string,
    maxUnavailable: number | string,
  ): DeploymentStrategy => ({
    type: 'RollingUpdate',
    rollingUpdate: { maxSurge, maxUnavailable },
  });
  if (!stopsFirst(context, replicas, claims)) return rolling(parallelism || '100%', 0);
  return replicas <= 1 || parallelism === 0 ? { type: 'Recreate' } : rolling(0, parallelism ?? 1);
}

function retriesOf({ service }: ServiceContext): number {
  const { condition, max_attempts } = service.deploy?.restart_policy ?? {};
  const [policy = condition ?? 'no', count] = service.restart?.split(':') ?? [];
  if (policy === 'no' || policy === 'none') return 0;
  return max_attempts ?? (count === undefined ? JOB_RETRIES : Number(count));
}

function limitsRestarts({ service }: ServiceContext): boolean {
  const { condition, max_attempts } = service.deploy?.restart_policy ?? {};
  return /^no$|:/.test(service.restart ?? '') || condition === 'none' || max_attempts !== undefined;
}

function jobOf(context: ServiceContext, template: PodTemplateSpec, replicas: number): KubeObject {
  const spec = {
    completions: replicas,
    parallelism: replicas,
    backoffLimit: retriesOf(context),
    template: { ...template, spec: { ...template.spec, restartPolicy: 'Never' } },
  };
  // A Job cannot be changed, so each version has its own.
  const metadata = metadataOf(context, `${context.name}-${hashOf(spec)}`);
  return { apiVersion: 'batch/v1', kind: 'Job', metadata, spec };
}

export interface PodParts {
  readonly spec: PodSpec;
  readonly backupCommand: readonly string[] | undefined;
  /** Each is `VOLUME=UID` or `VOLUME=UID:GID`. */
  readonly fileOwners: readonly string[];
  readonly claims: readonly ClaimMount[];
  /** The revisions of the dependencies with `restart: true`. */
  readonly restartsWith: readonly string[];
}

/** Only a job with several schedules has more than one. */
export function workloadsOf(context: ServiceContext, parts: PodParts): readonly KubeObject[] {
  const template = podTemplateOf(context, parts);
  if (context.service.triggers !== undefined) return cronJobsOf(context, template);
  return [withWritersMark(context, workloadOf(context, template, parts.claims))];
}

function podTemplateOf(
  context: ServiceContext,
  { spec, restartsWith, backupCommand, fileOwners }: PodParts,
): PodTemplateSpec {
  const { service, name, project } = context;
  const { loadedDigest } = context.images.get(context.key) ?? {};
  const matchLabels = selectorOf(project.model.name, name);
  const annotations = {
    ...annotationsOf(context, service.labels, ['labels']),
    ...annotationsOf(context, service.annotations, ['annotations']),
    ...(!isOneShot(context) && behaviourOf(context, spec.containers[0]!)),
    ...processAnnotations(context),
    ...deviceAnnotations(context),
    ...backupHook(backupCommand),
    ...(fileOwners.length > 0 && { [FILE_OWNERS]: fileOwners.join() }),
    ...(loadedDigest !== undefined && { 'skein.dev/compose-image-digest': loadedDigest }),
  };
  const podLabels = { ...matchLabels, ...networkLabels(context) };
  const revision = hashOf([spec, annotations, podLabels, restartsWith]);
  const metadata = compact({
    labels: { app: name, ...podLabels, [REVISION_LABEL]: revision },
    annotations,
  });
  return { metadata, spec };
}

function workloadOf(
  context: ServiceContext,
  pod: PodTemplateSpec,
  claims: readonly ClaimMount[],
): KubeObject {
  const { service, name, project, warn, error } = context;
  const { mode, replicas = service.scale, labels } = service.deploy ?? {};
  const { metadata, spec } = pod as Required<PodTemplateSpec>;
  const matchLabels = selectorOf(project.model.name, name);
  const revision = metadata.labels![REVISION_LABEL]!;
  if (mode === 'global-job')
    error(['deploy', 'mode'], 'global-job is not supported: use replicated-job');
  if (isOneShot(context)) return jobOf(context, { metadata, spec }, replicas ?? 1);
  if (limitsRestarts(context)) {
    const advice = `a container that fails is always restarted. To run it once, set ${EXTENSION}.job: true`;
    warn(
      'no-effect',
      service.restart ? ['restart'] : ['deploy', 'restart_policy'],
      `has no effect: ${advice}`,
    );
  }
  const common = {
    apiVersion: 'apps/v1',
    kind: mode === 'global' ? 'DaemonSet' : 'Deployment',
    metadata: compact<KubeObject['metadata']>({
      ...metadataOf(context, name),
      annotations: {
        ...annotationsOf(context, labels, ['deploy', 'labels']),
        ...(keepsRunning(context) && { [OBSERVED]: OBSERVATIONS.ends }),
      },
    }),
  };
  const rollout = compact({
    selector: { matchLabels },
    minReadySeconds:
      spec.containers[0]!.readinessProbe === undefined ? MIN_READY_SECONDS : undefined,
    revisionHistoryLimit: HISTORY_LIMIT,
  });
  const strategy = strategyOf(context, replicas ?? 1, claims);
  if (mode === 'global') {
    const surges = strategy.rollingUpdate?.maxUnavailable === 0;
    const update = surges ? { updateStrategy: strategy } : {};
    return { ...common, spec: { ...rollout, ...update, template: { metadata, spec } } };
  }
  // The replicas of each revision are spread, so that the loss of one machine leaves some.
  const topologySpreadConstraints = [
    {
      maxSkew: 1,
      topologyKey: 'kubernetes.io/hostname',
      whenUnsatisfiable: 'ScheduleAnyway',
      labelSelector: { matchLabels: { ...matchLabels, [REVISION_LABEL]: revision } },
    },
  ];
  const template = { metadata, spec: { ...spec, topologySpreadConstraints } };
  // Without a number in the file, `skein scale` or an autoscaler may set one, except for a lone writer.
  return { ...common, spec: compact({ replicas, ...rollout, strategy, template }) };
}
