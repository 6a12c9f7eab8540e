// Opens the backup destination that a schedule names.

import type { OpenBackupPlace } from '../backup-destination.ts';
import { bucketPlace } from './s3-bucket.ts';
import { folderPlace } from './directory.ts';

export const openBackupPlace: OpenBackupPlace = (to, access, signal) =>
  to.startsWith('s3://') ? bucketPlace(to, access, signal) : folderPlace(to, signal);
