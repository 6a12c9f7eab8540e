// What earlier deployments of a Compose project have left, as far as the translation must respect it.

import { isDeepStrictEqual } from 'node:util';
import type { Container, Volume } from 'kubernetes-types/core/v1.d.ts';
import type { KubeObject, RecordedService, ServiceContext } from './context.ts';
import { containerPath } from './extension.ts';
import { hashOf, SERVICE_LABEL } from './names.ts';
import { revisionOf, templateOf } from './pod-template.ts';

export const deployedWorkloads = ({ deployed = [], name }: ServiceContext): readonly KubeObject[] =>
  deployed.filter(
    ({ kind, metadata }) =>
      ['Deployment', 'DaemonSet', 'Job', 'CronJob'].includes(kind) &&
      metadata.labels?.[SERVICE_LABEL] === name,
  );

/** The recorded translations of the service whose pods the cluster still has. Newest first. */
export function runningRecords(context: ServiceContext): readonly RecordedService[] {
  const isRunning = ({ workload }: RecordedService): boolean =>
    deployedWorkloads(context).some(
      (one) =>
        one.kind === workload.kind &&
        one.metadata.name === workload.metadata.name &&
        revisionOf(one) === revisionOf(workload),
    );
  return context.recorded?.filter(isRunning) ?? [];
}

/** Whether the workload refers to this upload or claim. Their names end in hashes, so they occur nowhere by chance. */
export const refersTo = (workload: KubeObject, { metadata }: KubeObject): boolean =>
  JSON.stringify(templateOf(workload)).includes(JSON.stringify(metadata.name));

/**
 * The name of an upload, which changes with its content. That of a Secret must not give the content away, so its hash is
 * keyed. A name without a key stays while it is in use, because a new one would restart the service.
 */
export function uploadName(
  { name, nameKey, deployed = [] }: ServiceContext,
  { kind, purpose, content }: { kind: string; purpose: string; content: unknown },
): string {
  const unkeyed = `${name}-${purpose}-${hashOf(content)}`;
  if (kind !== 'Secret' || nameKey === undefined) return unkeyed;
  const isInUse = deployed.some(
    (one) => one.kind !== kind && JSON.stringify(one).includes(unkeyed),
  );
  return isInUse ? unkeyed : `${name}-${purpose}-${hashOf([nameKey, content])}`;
}

/** Whether the deployed service has the image, the command and the environment of this container. */
export function runsSameProgram(context: ServiceContext, wanted: Container): boolean {
  const programOf = ({ command, args, env, envFrom }: Container): unknown => [
    command,
    args,
    env,
    envFrom,
  ];
  return deployedWorkloads(context).some((workload) => {
    const found = templateOf(workload).spec!.containers[0]!;
    // Earlier releases did not replace a tag by its digest.
    const isSameImage = [wanted.image, context.service.image].includes(found.image);
    return isSameImage && isDeepStrictEqual(programOf(found), programOf(wanted));
  });
}

/** The volume that the deployed service has at this path of its container. */
export function deployedVolumeAt(context: ServiceContext, path: string): Volume | undefined {
  return deployedWorkloads(context).flatMap((workload) => {
    const { containers, volumes = [] } = templateOf(workload).spec!;
    const mount = containers[0]!.volumeMounts?.find(
      ({ mountPath }) => containerPath(mountPath) === containerPath(path),
    );
    return volumes.filter(({ name }) => name === mount?.name);
  })[0];
}

/**
 * The value of a pod annotation that is not worth a restart: the deployed pods keep what they have, and the next ones get
 * `wanted`.
 */
export function withNextPods(
  context: ServiceContext,
  annotation: string,
  wanted: string,
): string | undefined {
  const [deployed] = deployedWorkloads(context);
  const isReplaced =
    context.isChanged === true || context.recreated?.includes(context.key) === true;
  return deployed === undefined || isReplaced
    ? wanted
    : templateOf(deployed).metadata?.annotations?.[annotation];
}
