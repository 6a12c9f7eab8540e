// Connects this node to the signers that issue certificates for its pods.

import { hasLevelFeature } from '../../consensus/index.ts';
import { failed, SkeinError } from '../../runtime/index.ts';
import type { Signers } from '../node/containers/volumes/pod-certificates.ts';
import type { OpenedParts } from '../resources/peer-parts.ts';

const TOO_EARLY =
  'not all peers of this zone support podcertificaterequests yet: upgrade them, then run `skein upgrade finish`';

export const signersBy = (
  createKey: Signers['createKey'],
  { store, objects }: OpenedParts,
): Signers => ({
  createKey,
  write: async (write) =>
    hasLevelFeature(store.view, 'definitions')
      ? objects.write([write])
      : failed(new SkeinError('unsupported', TOO_EARLY)),
});
