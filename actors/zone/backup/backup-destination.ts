// The port to a backup destination, where scheduled backups are stored.

import type { ReadableFile } from './backup-file.ts';

/** The credentials and settings for a bucket, under the names that other programs use too. */
export interface BucketAccess {
  readonly AWS_ACCESS_KEY_ID?: string;
  readonly AWS_SECRET_ACCESS_KEY?: string;
  readonly AWS_SESSION_TOKEN?: string;
  readonly AWS_REGION?: string;
  /** The endpoint of an S3-compatible service other than Amazon's. */
  readonly AWS_ENDPOINT_URL?: string;
  /** `virtual` puts the bucket's name into the endpoint's host name. The default is `path`. */
  readonly AWS_S3_ADDRESSING_STYLE?: string;
  /** Without keys, the machine's instance role is requested here. There is no default. */
  readonly AWS_EC2_METADATA_SERVICE_ENDPOINT?: string;
  /** Authorities (PEM) to trust beside the system's. */
  readonly 'ca.crt'?: string;
}

/** Every method rejects with a message for users. */
export interface BackupDestination {
  /** The file appears under its name only once it is complete. The name may begin with one folder. */
  readonly write: (name: string, bytes: AsyncIterable<Uint8Array>) => Promise<void>;
  /** The names at the top level, or in a folder. A missing folder is empty. */
  readonly list: (folder?: string) => Promise<readonly string[]>;
  /** Removes a backup, after first removing the folder with its volumes. */
  readonly remove: (name: string) => Promise<void>;
  /** Removes the remains, if any, of a file whose writer died. */
  readonly clear: (name: string) => Promise<void>;
}

/** A destination from which a restore reads. */
export interface ReadableDestination extends BackupDestination {
  readonly open: (name: string) => Promise<ReadableFile>;
}

export type OpenBackupDestination = (
  to: string,
  access: BucketAccess,
  signal: AbortSignal,
) => BackupDestination;
