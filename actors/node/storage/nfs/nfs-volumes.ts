// Mounts NFS volumes. Each export is mounted once on this machine, for all of its pods.

import { ok } from '../../../../runtime/index.ts';
import type { VolumeAttacher } from '../../../objects/storage/volume-attacher.ts';
import { hash64 } from '../../../kinds/values/stable-hash.ts';
import type { VolumeMounts } from '../../containers/volumes/volume-mounts.ts';

/** The source in mount.nfs syntax. An IPv6 address needs brackets, as it contains colons. */
const sourceOf = (server: string, path: string): string =>
  `${server.includes(':') && !server.startsWith('[') ? `[${server}]` : server}:${path}`;

const TYPE = 'nfs';

/**
 * With this option, mount(8) succeeds at once and continues in the background. The pod would write to the empty mount
 * point.
 */
const BACKGROUND_OPTION = 'bg';

export const createNfsVolumes = (mounts: VolumeMounts): VolumeAttacher => ({
  name: TYPE,
  volumeFor: ({ source, volume }) => {
    if (source.nfs === undefined) return undefined;
    const { server, path, readOnly } = source.nfs;
    const asked = (volume?.spec?.mountOptions ?? []).join().split(',');
    const wanted = asked.filter((option) => option !== BACKGROUND_OPTION && option !== '');
    const options = [...(readOnly === true ? ['ro'] : []), ...wanted];
    const details = { source: sourceOf(server, path), options: options.join() };
    // Two claims for the same directory with different options get separate mounts.
    return ok({ id: `${TYPE}-${hash64(JSON.stringify(details))}`, details });
  },
  attach: async ({ id, details: { source = '', options = '' } }) => {
    const mounted = await mounts.mount({ id, type: TYPE, source, options: options.split(',') });
    return mounted.ok ? ok({ path: mounted.value, isOwned: false }) : mounted;
  },
  takeAway: ({ id }) => mounts.unmount(id),
});
