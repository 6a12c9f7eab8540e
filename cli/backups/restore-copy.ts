// Starts an isolated copy of a namespace from a backup, beside the original.
//
//   checks --> namespace --> its policy --> images --> each claim with its data --> workloads

import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import {
  imagePrefixOf,
  namespaceOfImage,
  podSpecOf,
  type BackedUpImage,
} from '../../actors/index.ts';
import type { Client } from '../client/client.ts';
import type { ApiObject } from '../client/watch.ts';
import { listLoadedImages } from '../images/image-upload.ts';
import { refused, unlessMissing } from '../shell/failure.ts';
import type { StorageContext } from '../storage/storage-context.ts';
import { hasImage, imagesIn, loadImages } from './backup-images.ts';
import { readBackupObjects } from './backup-objects.ts';
import { chainOf } from './claim-filling.ts';
import { COPY_OF, isolatedCopy, type IsolatedCopy } from './isolated-copy.ts';
import { copyOf, type Backup } from './opened-backup.ts';
import { restoreObjects } from './restore-objects.ts';

export interface CopyRequest {
  readonly backup: Backup;
  readonly from: string;
  readonly into: string;
  readonly skipped: readonly string[];
  readonly isBrief?: boolean;
  readonly labels?: Readonly<Record<string, string>>;
}

export interface PlannedCopy extends CopyRequest, IsolatedCopy {
  /** Under their names in the copy. */
  readonly images: readonly BackedUpImage[];
}

/** Why a pod of the copy could connect to the outside. Undefined if none could. */
async function isolationGap(
  { api }: Client,
  objects: readonly ApiObject[],
): Promise<string | undefined> {
  const open = (await api.peers.list()).filter(
    ({ spec, status }) =>
      status.state === 'alive' && spec.witness !== true && status.enforcesPolicies !== true,
  );
  if (open.length > 0)
    return `${open.map(({ metadata }) => metadata.name).join(', ')} would not enforce its network policy. That takes this release, containerd, nftables and root: see skein doctor`;
  const policies = await unlessMissing(api.clusterNetworkPolicies.list());
  const overriding = policies?.find(
    ({ spec }) => spec.tier === 'Admin' && spec.egress?.some(({ action }) => action === 'Accept'),
  );
  if (overriding !== undefined)
    return `the ClusterNetworkPolicy ${overriding.metadata.name} accepts outgoing connections before its network policy applies`;
  for (const object of objects) {
    const { runtimeClassName: name } =
      (object.kind === 'Pod' ? (object as object as Pod).spec : podSpecOf(object)) ?? {};
    const found = name === undefined ? undefined : await api.runtimeClasses.find(name);
    if (found?.handler === 'process')
      return `${object.metadata?.name} runs as a process of its machine: leave it out with --skip`;
  }
  return undefined;
}

/** Changes nothing. Refuses whatever is known to fail. */
export async function planCopy(
  { client }: StorageContext,
  request: CopyRequest,
): Promise<PlannedCopy> {
  const { backup, from, into, skipped, labels = {} } = request;
  const objects = await readBackupObjects({ backup, namespace: from, named: undefined });
  const unknown = skipped.find((name) => !objects.some(({ metadata }) => metadata?.name === name));
  if (unknown !== undefined)
    throw refused(`--skip ${unknown}: the backup has no such workload in namespace ${from}.`);
  const ofSnapshots = new Set<string>();
  for (const { kind, metadata } of objects) {
    const claim = { namespace: from, name: metadata?.name ?? '' };
    if (kind !== 'PersistentVolumeClaim' || copyOf(backup, claim) === undefined) continue;
    if ((await chainOf(backup, claim)).format === 'snapshots') ofSnapshots.add(claim.name);
  }
  // The original may unload its images, or have them to itself. A brief copy avoids further names in the engines.
  const loaded = request.isBrief === true ? await listLoadedImages(client) : [];
  const isShared = ({ name, digest, isPrivate }: BackedUpImage): boolean =>
    isPrivate !== true && loaded.some((one) => one.image === name && one.digest === digest);
  const renamed = (name: string): string =>
    namespaceOfImage(name) === from ? name.replace(imagePrefixOf(from), imagePrefixOf(into)) : name;
  const saved = imagesIn(backup, from).filter(
    (image) => hasImage(backup, image) && !isShared(image),
  );
  const isSaved = (image: string): boolean =>
    saved.some(
      ({ name, digest }) =>
        [image, `${image}:latest`].includes(name) || image.endsWith(`@${digest}`),
    );
  const origin = `${from} ${backup.chosen.name}`;
  const copy = isolatedCopy(objects, {
    into,
    origin,
    skipped,
    labels,
    classOf: (claim) => (ofSnapshots.has(claim) ? 'geo-replicated' : 'skein-local'),
    imageOf: (image) => (isSaved(image) ? renamed(image) : image),
  });
  const gap = await isolationGap(client, copy.objects);
  if (gap !== undefined)
    throw refused(`The copy could not be isolated, because ${gap}. Nothing was changed.`);
  const present = await client.api.namespaces.find(into);
  if (
    present !== undefined &&
    (present.metadata.annotations?.[COPY_OF] !== origin ||
      present.metadata.deletionTimestamp !== undefined)
  )
    throw refused(
      `Namespace ${into} exists${present.metadata.deletionTimestamp === undefined ? ', and is not a copy of this backup' : ' until its deletion has ended'}. Choose another name. Nothing was changed.`,
    );
  return {
    ...request,
    ...copy,
    images: saved.map((image) => ({ ...image, name: renamed(image.name), namespace: into })),
  };
}

/** The namespace must exist. A second run continues where the first has ended. */
export async function startCopy(
  context: StorageContext,
  { backup, from, into, policy, objects, images, leftOut }: PlannedCopy,
): Promise<void> {
  const policies = context.client.api.networkPolicies(into);
  if ((await policies.find(policy.metadata!.name!)) === undefined) await policies.create(policy);
  if (!(await loadImages(context, backup, images, false)))
    throw refused(`The copy in namespace ${into} lacks an image.`);
  const [failure] = await restoreObjects(context, objects, {
    backup,
    from,
    isDryRun: false,
    overwrites: false,
  });
  if (failure !== undefined)
    throw refused(`The copy in namespace ${into} is incomplete: ${failure.message}`);
  if (leftOut.length > 0) context.terminal.err(`Left out of the copy: ${leftOut.join(', ')}.\n`);
}
