// Opens the backup destination that a schedule names.

import type { Environment } from '../../../../runtime/index.ts';
import type { BucketAccess, ReadableDestination } from '../backup-destination.ts';
import { bucketDestination } from './s3-bucket.ts';
import { directoryDestination } from './directory.ts';

export const openBackupDestination = (
  to: string,
  access: BucketAccess,
  signal: AbortSignal,
  environment: Environment = process.env,
): ReadableDestination =>
  to.startsWith('s3://')
    ? bucketDestination(to, access, environment, signal)
    : directoryDestination(to, signal);
