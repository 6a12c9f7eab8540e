// What the restore of a lost federation leaves to the user.

import assert from 'node:assert/strict';
import { namespacesOfOtherZones } from '../../../cli/backups/lost-zones.ts';
import type { Backup } from '../../../cli/backups/opened-backup.ts';

const zone = (path: string, namespaces: readonly string[], claims: readonly string[]): Backup =>
  ({
    file: { path },
    federation: { namespaces: ['default', 'kube-system', ...namespaces], spread: ['shop', 'blog'] },
    manifest: { claims },
  }) as unknown as Backup;

describe('the namespaces of the other lost zones', () => {
  it('are those that the restored zone lacks, and those with claims that no spread covers', () => {
    const lostZones = [zone('london', ['shop', 'blog', 'wiki'], ['shop/db', 'default/notes'])];
    assert.deepEqual(
      namespacesOfOtherZones({ ...zone('paris', ['shop'], []), lostZones }),
      ['default', 'blog', 'wiki'].map((namespace) => ({ path: 'london', namespace })),
    );
  });
});
