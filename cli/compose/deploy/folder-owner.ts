// Finds the user to whom the copy of a data folder belongs if its own owners mean nothing, as on a Mac.

import type { PodSpec } from 'kubernetes-types/core/v1.d.ts';
import { refused } from '../../shell/failure.ts';
import type { FileOwner } from '../../storage/file-owners.ts';
import type { AppService } from '../translate/context.ts';
import { accountKey, namedAccounts, numericId } from '../translate/service-image.ts';
import { templateOf } from '../translate/pod-template.ts';
import { helperPod, runHelperPod } from './helper-pod.ts';
import { imageIdOf, lookUpAccounts } from './image-inspection.ts';
import type { ProjectObjects } from './project-objects.ts';

const ROOT: FileOwner = { uid: 0, gid: 0 };

/** The Dockerfile's `USER`; empty if it has none, or if pods have no images. */
async function imageUser(
  objects: ProjectObjects,
  service: AppService,
  signal: AbortSignal,
): Promise<string> {
  let user = '';
  const pod = helperPod(service, 'user', {});
  const outcome = await runHelperPod(objects, pod, signal, async (ended) => {
    if (imageIdOf(ended) === '') return;
    const { status } = await objects.api.podImages(objects.namespace).get(ended.metadata!.name!);
    user = status.config.User ?? '';
  });
  if (outcome.type !== 'no-image' && outcome.type !== 'unschedulable') return user;
  throw refused(
    `Failed to read the user of the image of ${service.key}: ${outcome.message.trim()}\nNo service was changed. Deploy again, or give the service a numeric \`user\`.`,
  );
}

/** The user as whom the service's container starts. */
export async function containerUserOf(
  objects: ProjectObjects,
  service: AppService,
  signal: AbortSignal,
): Promise<FileOwner> {
  const { containers } = templateOf(service.workload).spec!;
  const { runAsUser, runAsGroup } = containers[0]!.securityContext ?? {};
  if (runAsUser !== undefined) return { uid: runAsUser, gid: runAsGroup ?? runAsUser };
  const user = await imageUser(objects, service, signal);
  const accounts = namedAccounts({ user });
  const ids = accounts.length === 0 ? {} : await lookUpAccounts(objects, service, accounts, signal);
  const [name = '', group = ''] = user.split(':');
  const uid = numericId(name) ?? ids[accountKey('passwd', name)] ?? 0;
  return { uid, gid: numericId(group) ?? ids[accountKey('group', group)] ?? uid };
}

function writesTo({ containers, volumes = [] }: PodSpec, claim: string): boolean {
  const names = volumes.flatMap(({ name, persistentVolumeClaim }) =>
    persistentVolumeClaim?.claimName === claim ? name : [],
  );
  const { volumeMounts = [] } = containers[0]!;
  return volumeMounts.some(({ name, readOnly }) => names.includes(name) && readOnly !== true);
}

/** The first user other than root who writes to the claim, or else who reads it. Root needs no ownership. */
export async function folderOwner(
  objects: ProjectObjects,
  services: readonly AppService[],
  claim: string,
  signal: AbortSignal,
): Promise<{ readonly owner: FileOwner; readonly warning: string | undefined }> {
  const users: (FileOwner & { readonly key: string; readonly writes: boolean })[] = [];
  for (const service of services.filter(({ claims }) =>
    claims.some((one) => one.claim === claim),
  )) {
    const user = await containerUserOf(objects, service, signal);
    const writes = writesTo(templateOf(service.workload).spec!, claim);
    if (user.uid !== 0) users.push({ ...user, key: service.key, writes });
  }
  const first = users.find(({ writes }) => writes) ?? users[0];
  const other = users.find(({ uid, writes }) => writes && uid !== first?.uid);
  return {
    owner: first ?? ROOT,
    warning:
      other &&
      `the files of volume ${claim} belong to user ${first?.uid} of ${first?.key}, so ${other.key} may be unable to write as user ${other.uid}. Give both services the same \`user\`.`,
  };
}
