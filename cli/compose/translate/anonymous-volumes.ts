// Translates anonymous volumes: those of the Compose file, and the VOLUMEs of a service's image.
//
// Docker gives each container its own. A service with one container gets a claim for each. Replicas must not share
// files that each takes for its own, so theirs stay in the container.

import { posix } from 'node:path';
import type { ComposeMount, KeyPath } from '../project.ts';
import { ANONYMOUS_ANNOTATION, anonymousOwnerOf, claimOf } from './claims.ts';
import type { Mounted, ServiceContext } from './context.ts';
import { deployedVolumeAt, deployedWorkloads } from './deployed.ts';
import { containerPath, mountSetting, mountSettingOf } from './extension.ts';
import { hashOf, objectName } from './names.ts';
import { concurrencyOf } from './volume-sharing.ts';

/** A claim would tie a stateless service to one machine, for files that no program expects to last. */
const SCRATCH_PATH = /^\/(tmp|run|var\/(tmp|run|cache))(\/|$)/;

/**
 * What a deployment does to a service's pods, which decides on the files that are still inside their containers.
 * `incidental`: the pods are replaced although they would run the same program, as after an upgrade of Skein.
 */
export type Update = 'none' | 'incidental' | 'wanted';

export interface AnonymousVolume {
  readonly mount: ComposeMount;
  readonly at: KeyPath;
}

/** The image's VOLUMEs at which the service mounts nothing. `taken` are the paths of its mounts. */
export function imageVolumes(
  context: ServiceContext,
  taken: readonly string[],
): readonly AnonymousVolume[] {
  const { images, key, name, service, extension, deployed = [] } = context;
  // While the image cannot be inspected, the service keeps the volumes that it has.
  const declared =
    images.get(key)?.volumes ??
    deployed
      .flatMap((object) => anonymousOwnerOf(object) ?? [])
      .flatMap((owner) => (owner.service === name ? owner.path : []));
  const paths = new Set([
    ...declared.map(containerPath).filter((path) => !SCRATCH_PATH.test(path)),
    ...Object.keys(extension.mounts ?? {}).filter(
      (path) => mountSettingOf(extension, path)?.type === 'data',
    ),
  ]);
  const at = [service.build === undefined ? 'image' : 'build'];
  const isNew = deployedWorkloads(context).length === 0;
  if (images.get(key)?.isUnexamined && isNew && extension.mounts === undefined)
    context.error(
      at,
      `could not be examined, so the data in its VOLUMEs would be lost. Name each with ${mountSetting('PATH', 'data')}, or write \`mounts: {}\` if it has none`,
    );
  return [...paths]
    .filter((path) => !taken.map(containerPath).includes(path))
    .toSorted()
    .map((target) => ({ mount: { type: 'volume', target }, at }));
}

export function anonymousMount(
  context: ServiceContext,
  { mount, at }: AnonymousVolume,
  update: Update,
): Mounted | undefined {
  const path = containerPath(mount.target);
  const setting = mountSettingOf(context.extension, path);
  // Without a mount, the container has the image's files there, as a new volume would.
  const temporary: Mounted | undefined =
    context.service.read_only === true && at[0] === 'volumes'
      ? { source: { emptyDir: {} }, mount: { mountPath: mount.target } }
      : undefined;
  if (setting?.type === 'temporary' || mount.read_only === true) return temporary;
  const volume = `has an anonymous volume at ${path}`;
  const concurrency = concurrencyOf(context);
  if (setting === undefined && concurrency !== undefined) {
    context.error(
      at,
      `${volume}, whose files would be lost whenever a container ends, because ${concurrency.reason}. Name the volume to share it, or accept that with ${mountSetting(path, 'temporary')}`,
    );
    return temporary;
  }
  const isAdded =
    deployedWorkloads(context).length > 0 &&
    deployedVolumeAt(context, path)?.persistentVolumeClaim === undefined;
  if (isAdded && setting === undefined && update === 'incidental')
    context.error(
      at,
      `${volume}, whose files are still in the deployed container, which this deployment would replace. Save them with \`skein cp\` or a dump. Then start a new volume with ${mountSetting(path, 'data')}, or go without one with \`temporary\``,
    );
  if (isAdded && setting === undefined && update === 'none') {
    context.warn(
      'files-in-container',
      at,
      `${volume}, whose files are still in the deployed container, and are lost when it ends. Save them with \`skein cp\`. It gets a claim with its next update, or with ${mountSetting(path, 'data')}`,
    );
    return temporary;
  }
  const claim = `${objectName(`${context.name}-${posix.basename(path)}`)}-${hashOf([context.name, path]).slice(0, 6)}`;
  const annotations = { [ANONYMOUS_ANNOTATION]: `${context.name}:${path}` };
  return {
    source: { persistentVolumeClaim: { claimName: claim } },
    mount: { mountPath: path },
    object: claimOf(context, claim, setting ?? {}, annotations),
    claim: {
      claim,
      isReadOnly: false,
      isAnonymous: true,
      ...(mount.volume?.nocopy !== true && { initialContent: path }),
    },
  };
}
