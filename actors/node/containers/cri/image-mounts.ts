// Image volumes: newer engines mount them natively, and for an older containerd the peer mounts snapshot views.

import { failed, ok, SkeinError, type Result } from '../../../../runtime/index.ts';
import type { ContainerConfig, ImageMount, Mount } from '../driver/container-config.ts';
import type { CriClient } from './cri-client.ts';
import type { ImageViews } from './image-views.ts';

interface Engine {
  readonly runtimeName: string;
  readonly runtimeVersion: string;
}

/**
 * The first engine releases that can mount an image, and a subPath of one. Support cannot be queried, and earlier
 * releases ignore unknown fields: a container would find nothing, or the whole image instead of the subPath.
 */
const MIN_VERSIONS: Readonly<Record<string, { readonly whole: string; readonly part: string }>> = {
  containerd: { whole: '2.2', part: '2.2' },
  'cri-o': { whole: '1.31', part: '1.33' },
};

/** Whether the engine or the peer mounts a container's image volumes. Pure. Errors: unsupported. */
export function imageMounter(
  { runtimeName, runtimeVersion }: Engine,
  mounts: readonly ImageMount[],
): Result<'engine' | 'peer'> {
  const hasPart = mounts.some(({ subPath }) => subPath !== '');
  const first = MIN_VERSIONS[runtimeName]?.[hasPart ? 'part' : 'whole'];
  if (first !== undefined && isFrom(runtimeVersion, first)) return ok('engine');
  if (runtimeName === 'containerd') return ok('peer');
  const what = hasPart ? 'a subPath of an image' : 'images';
  const remedy = first === undefined ? 'containerd or CRI-O' : `version ${first} or later`;
  const why = `volumes[].image: the container engine ${runtimeName} ${runtimeVersion} cannot mount ${what}: use ${remedy}`;
  return failed(new SkeinError('unsupported', why));
}

function isFrom(version: string, first: string): boolean {
  const numbers = (text: string): readonly number[] => (text.match(/\d+/g) ?? []).map(Number);
  const [major = 0, minor = 0] = numbers(version);
  const [firstMajor = 0, firstMinor = 0] = numbers(first);
  return major === firstMajor ? minor >= firstMinor : major > firstMajor;
}

/** Adapts a container to this engine: image volumes that the engine cannot mount become host directory mounts. */
export async function withImagesMounted(
  { call }: Pick<CriClient, 'call'>,
  views: Pick<ImageViews, 'open'>,
  config: ContainerConfig,
): Promise<Result<ContainerConfig>> {
  const { imageMounts = [], ...rest } = config;
  if (imageMounts.length === 0) return ok(config);
  const engine = await call('Version', {});
  if (!engine.ok) return engine;
  const mounter = imageMounter(engine.value, imageMounts);
  if (!mounter.ok) return mounter;
  if (mounter.value === 'engine') return ok(config);
  const mounts: Mount[] = [...(config.mounts ?? [])];
  for (const mount of imageMounts) {
    const path = await views.open(config.podUid, mount);
    if (!path.ok) return path;
    const { containerPath } = mount;
    mounts.push({ hostPath: path.value, containerPath, isReadOnly: true, keepsOwners: true });
  }
  return ok({ ...rest, mounts });
}
