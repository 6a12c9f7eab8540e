// The port to where scheduled backups are kept.

/** What a bucket asks for, by the names that other programs use as well. */
export interface BucketAccess {
  readonly AWS_ACCESS_KEY_ID?: string;
  readonly AWS_SECRET_ACCESS_KEY?: string;
  readonly AWS_SESSION_TOKEN?: string;
  readonly AWS_REGION?: string;
  /** For a bucket that is not at Amazon. */
  readonly AWS_ENDPOINT_URL?: string;
}

/** Everything rejects with a sentence for people. */
export interface BackupPlace {
  /** The file has its name only when it is whole. The name may begin with one folder. */
  readonly write: (name: string, bytes: AsyncIterable<Uint8Array>) => Promise<void>;
  /** The names at the top, or those in a folder. A missing folder has none. */
  readonly list: (folder?: string) => Promise<readonly string[]>;
  /** Removes a backup, and before it the folder with its volumes. */
  readonly remove: (name: string) => Promise<void>;
  /** Takes away what is left of a file whose writer died; nothing may be. */
  readonly clear: (name: string) => Promise<void>;
}

export type OpenBackupPlace = (
  to: string,
  access: BucketAccess,
  signal: AbortSignal,
) => BackupPlace;
