// Opens the backup destination that a schedule names.

import type { OpenBackupDestination } from '../backup-destination.ts';
import { bucketDestination } from './s3-bucket.ts';
import { directoryDestination } from './directory.ts';

export const openBackupDestination: OpenBackupDestination = (to, access, signal) =>
  to.startsWith('s3://')
    ? bucketDestination(to, access, process.env, signal)
    : directoryDestination(to, signal);
