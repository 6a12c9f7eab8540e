// Decides which services run again although their definition is unchanged. Pure.

import type { Container, Pod } from 'kubernetes-types/core/v1.d.ts';
import { dataChangedMs, isPodCompleted } from '../../../actors/index.ts';
import type { Application, AppService, KubeObject } from '../translate/context.ts';
import { SERVICE_LABEL } from '../translate/names.ts';
import { idOf } from '../translate/translate.ts';
import { revisionOf, templateOf } from '../translate/pod-template.ts';
import { isUpload, type Plan } from './plan.ts';
import { lastAppliedOf } from './project-objects.ts';

type Data = Readonly<Record<string, string>>;

/** Each value in base64. */
function contentOf(upload: KubeObject): Data {
  const { data, binaryData, stringData } = upload as {
    readonly [Field in 'data' | 'binaryData' | 'stringData']?: Data;
  };
  const texts = Object.entries((upload.kind === 'Secret' ? stringData : data) ?? {});
  return {
    ...(upload.kind === 'Secret' ? data : binaryData),
    ...Object.fromEntries(texts.map(([key, text]) => [key, Buffer.from(text).toString('base64')])),
  };
}

/** An upload is named by its content, so an edit of it changes no template. Pods may have read either version. */
function hasEditedUpload(
  { name, prerequisites }: AppService,
  live: Plan['live'],
  pods: readonly Pod[],
): boolean {
  const timeOf = ({ metadata }: Pod | KubeObject): number =>
    Date.parse(metadata?.creationTimestamp ?? '');
  const own = pods.filter(
    ({ metadata }) =>
      metadata!.labels![SERVICE_LABEL] === name && metadata!.deletionTimestamp === undefined,
  );
  return prerequisites.filter(isUpload).some((wanted) => {
    const stored = live.get(idOf(wanted));
    if (stored === undefined) return false;
    const content = contentOf(stored);
    if (Object.entries(contentOf(wanted)).some(([key, value]) => content[key] !== value))
      return true;
    // An interrupted deployment has restored the content, and has not restarted the pods.
    const changedMs = dataChangedMs(stored);
    return changedMs > timeOf(stored) && own.some((pod) => timeOf(pod) < changedMs);
  });
}

/**
 * The running containers without the variables that contradict the file: those that the dashboard has given to a service
 * without any, and those that `set env` has overridden. Undefined if there are none.
 */
export function withoutStrayVariables(
  { name, workload, prerequisites }: AppService,
  live: Plan['live'],
): readonly Container[] | undefined {
  const before = live.get(idOf(workload));
  if (before === undefined || workload.kind === 'Job' || workload.kind === 'CronJob')
    return undefined;
  const [{ env = [], envFrom = [], ...main }, ...others] = templateOf(before).spec!.containers as [
    Container,
  ];
  const applied = [workload, lastAppliedOf(before) ?? workload].map(
    (one) => templateOf(one).spec!.containers[0]!,
  );
  const isVariables = (secret: string | undefined): boolean =>
    secret?.startsWith(`${name}-env-`) === true;
  const ofFile = prerequisites
    .filter(({ kind, metadata }) => kind === 'Secret' && isVariables(metadata.name))
    .flatMap((secret) => Object.keys(contentOf(secret)));
  const kept = {
    env: env.filter(
      (variable) =>
        !ofFile.includes(variable.name) ||
        applied.some((one) => one.env?.some((other) => other.name === variable.name)),
    ),
    envFrom: envFrom.filter(
      ({ secretRef }) =>
        !isVariables(secretRef?.name) || applied.some((one) => (one.envFrom ?? []).length > 0),
    ),
  };
  const isSame = kept.env.length === env.length && kept.envFrom.length === envFrom.length;
  return isSame ? undefined : [{ ...main, ...kept }, ...others];
}

/**
 * The names of these services: one that has exited, as under Compose; a one-shot service whose dependency is replaced,
 * because a new database needs its migration; a step of `pre_start` whose service is replaced;
 * one whose variables or files were edited in the cluster; and those in `forced`, by their keys.
 */
export function rerunServices(
  { services }: Application,
  { live }: Pick<Plan, 'live'>,
  pods: readonly Pod[],
  forced: readonly string[],
): ReadonlySet<string> {
  const replaced = new Set<string>();
  const reruns = new Set<string>();
  const hasExited = ({ name }: AppService): boolean =>
    pods.some((pod) => pod.metadata!.labels![SERVICE_LABEL] === name && isPodCompleted(pod));
  const isDeployed = ({ workload }: AppService): boolean => {
    const before = live.get(idOf(workload));
    return before !== undefined && revisionOf(before) === revisionOf(workload);
  };
  for (const service of services) {
    const { key, name, workload, dependencies } = service;
    if (workload.kind === 'CronJob') continue;
    const isSame = isDeployed(service);
    const prepared = services.find((one) => one.name === service.precedes);
    const isOutdated =
      prepared === undefined
        ? workload.kind === 'Job' && dependencies.some((one) => replaced.has(one.name))
        : !isDeployed(prepared) || forced.includes(prepared.key);
    const isEdited =
      workload.kind !== 'Job' &&
      (hasEditedUpload(service, live, pods) || withoutStrayVariables(service, live) !== undefined);
    if (isSame && (forced.includes(key) || isOutdated || isEdited || hasExited(service)))
      reruns.add(name);
    if (!isSame || reruns.has(name)) replaced.add(name);
  }
  return reruns;
}
