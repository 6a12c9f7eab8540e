// Learns about an image by running short-lived pods: its digest, what it declares, and the IDs of its users.
//
// A machine pulls the image as it would for the service, so mirrors, pull secrets and loaded images all apply.

import type { Pod, PodSpec } from 'kubernetes-types/core/v1.d.ts';
import { BUILT_IN_IMAGE, parseImageReference } from '../../../actors/index.ts';
import { asFailure, refused } from '../../shell/failure.ts';
import type { AppService } from '../translate/context.ts';
import { declaredBy, type ServiceImage } from '../translate/service-image.ts';
import { templateOf } from '../translate/pod-template.ts';
import { helperPod, runHelperPod } from './helper-pod.ts';
import type { ProjectObjects } from './project-objects.ts';

export type Inspection =
  | { readonly type: 'resolved'; readonly image: ServiceImage }
  /** The image cannot be pulled. */
  | { readonly type: 'missing'; readonly why: string }
  /** Nothing is known about the image. */
  | { readonly type: 'unknown'; readonly why: string };

/** The name with the digest that a machine reports, unless that is no digest of the image's repository. */
export function pinnedName(source: string, imageId: string): string {
  const [wanted, found] = [source, imageId].map(parseImageReference);
  const isSame = wanted?.registry === found?.registry && wanted?.repository === found?.repository;
  return wanted?.digest === undefined && found?.digest !== undefined && isSame
    ? `${source}@${found.digest}`
    : source;
}

export const imageIdOf = ({ status }: Pod): string => status?.containerStatuses?.[0]?.imageID ?? '';

/** What the image of this pod is. `source` is its name in the Compose file. */
export async function inspectPod(
  objects: ProjectObjects,
  pod: Pod,
  source: string,
): Promise<Inspection> {
  const imageId = imageIdOf(pod);
  // Pods that run as processes have no images.
  if (imageId === '') return { type: 'resolved', image: { name: source } };
  try {
    const { status } = await objects.api.podImages(objects.namespace).get(pod.metadata!.name!);
    const { isLoaded, config, architectures } = status;
    const identity = isLoaded
      ? { name: source, loadedDigest: imageId.replace(/.*@/, '') }
      : { name: pinnedName(source, imageId) };
    return { type: 'resolved', image: { ...identity, ...declaredBy(config), architectures } };
  } catch (error) {
    const { status, message } = asFailure(error);
    // A role of one's own, an engine other than containerd, or a pod that has just gone.
    if ([400, 403, 404].includes(status?.code ?? 0)) return { type: 'unknown', why: message };
    throw error;
  }
}

export interface PullRequest {
  readonly service: AppService;
  readonly source: string;
  readonly policy: 'Always' | 'IfNotPresent' | 'Never';
  readonly pod: Partial<PodSpec>;
}

export async function pullAndInspect(
  objects: ProjectObjects,
  { service, source, policy, pod }: PullRequest,
  signal: AbortSignal,
): Promise<Inspection> {
  const helper = helperPod(service, 'pull', pod, { image: source, imagePullPolicy: policy });
  let inspection: Inspection | undefined;
  try {
    const outcome = await runHelperPod(objects, helper, signal, async (ended) => {
      if (imageIdOf(ended) !== '') inspection = await inspectPod(objects, ended, source);
    });
    if (inspection !== undefined) return inspection;
    if (outcome.type === 'no-image') return { type: 'missing', why: outcome.message };
    if (outcome.type === 'unschedulable') return { type: 'unknown', why: outcome.message };
    return { type: 'resolved', image: { name: source } };
  } catch (error) {
    const { status, message } = asFailure(error);
    // A role or a quota may allow no further pod.
    if (status?.code === 403) return { type: 'unknown', why: message };
    throw error;
  }
}

/** The arguments are `FILE:NAME`. The built-in image has a shell, and no other program. */
const LOOKUP = `for key; do
  while IFS=: read -r name _ id _ || [ -n "$name" ]; do
    if [ "$name" = "\${key#*:}" ]; then printf '%s:%s\\n' "$key" "$id"; break; fi
    name=
  done <"/image/etc/\${key%%:*}"
done >/dev/termination-log; exit 0`;

/** The IDs of those `accounts` that the image has. Its files are mounted, so it needs no program of its own. */
export async function lookUpAccounts(
  objects: ProjectObjects,
  service: AppService,
  accounts: readonly string[],
  signal: AbortSignal,
): Promise<Readonly<Record<string, number>>> {
  const { image: reference, imagePullPolicy: pullPolicy } = templateOf(service.workload).spec!
    .containers[0]!;
  const volumes = [{ name: 'image', image: { reference, pullPolicy } }];
  const helper = helperPod(
    service,
    'users',
    { volumes },
    {
      image: BUILT_IN_IMAGE,
      imagePullPolicy: 'IfNotPresent',
      command: ['sh', '-c', LOOKUP, 'sh', ...accounts],
      volumeMounts: [{ name: 'image', mountPath: '/image' }],
    },
  );
  let lines = '';
  const outcome = await runHelperPod(objects, helper, signal, ({ status }) => {
    lines = status?.containerStatuses?.[0]?.state?.terminated?.message ?? '';
  });
  if (outcome.type !== 'succeeded')
    throw refused(
      `Failed to read the users and groups of the image of ${service.key}: ${outcome.message.trim()}\nNo service was changed. Deploy again, or write them as numbers.`,
    );
  return Object.fromEntries(
    [...lines.matchAll(/^(.+):(\d+)$/gm)].map(([, key, id]) => [key!, Number(id)]),
  );
}
