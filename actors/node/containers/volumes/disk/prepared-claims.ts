// Marker files that record which ownership changes a pod's claims have had. They outlive a restart of the peer.

import { createHash } from 'node:crypto';
import { access, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

/** `owner` names the change, such as `group`. Names of volumes never begin with a dot. */
export const markerOf = (podDirectory: string, claimPath: string, owner: string): string =>
  join(podDirectory, `.${owner}-${createHash('sha256').update(claimPath).digest('hex')}`);

export const isMarked = (marker: string): Promise<boolean> =>
  access(marker).then(
    () => true,
    () => false,
  );

export const mark = (marker: string): Promise<void> => writeFile(marker, '', { mode: 0o600 });
