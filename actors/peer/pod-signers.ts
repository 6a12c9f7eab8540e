// Connects this node to the signers that issue certificates for its pods.

import type { Signers } from '../node/containers/volumes/pod-certificates.ts';
import type { OpenedParts } from '../resources/peer-parts.ts';

export const signersBy = (createKey: Signers['createKey'], { objects }: OpenedParts): Signers => ({
  createKey,
  write: (write) => objects.write([write]),
});
