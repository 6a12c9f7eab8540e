// The directory layout of the pod log archive. Pure.

import { join } from 'node:path';
import { isAccessLog } from './pod-record.ts';

export interface ArchivePaths {
  /** Where log files are moved when their pods no longer need them. */
  readonly inbox: string;
  readonly packed: string;
  /** Pod records, one file per pod. */
  readonly pods: string;
  /** The newest Events, in one log per namespace. */
  readonly events: string;
}

export const archivePaths = (directory: string): ArchivePaths => ({
  inbox: join(directory, 'inbox'),
  packed: join(directory, 'packed'),
  pods: join(directory, 'pods'),
  events: join(directory, 'events'),
});

/** Log replicas: one archive for each other peer whose logs are replicated here. */
export const replicasIn = (directory: string): string => join(directory, 'copies');

/** In a log replica's archive: the directory for the partly received files that the source peer is still writing. */
export const growingIn = (archive: string): string => join(archive, 'growing');

export interface LogReplicaPaths extends ArchivePaths {
  readonly peer: string;
  readonly place: string;
  readonly growing: string;
  /** The file that names the source peer. Its mtime is the time up to which the replica is complete. */
  readonly about: string;
}

export const logReplicaPaths = (directory: string, peer: string): LogReplicaPaths => {
  const root = join(replicasIn(directory), peer);
  return {
    ...archivePaths(root),
    peer,
    place: root,
    growing: growingIn(root),
    about: join(root, 'about.json'),
  };
};

/** A log that is still being written, or whose container still exists on this machine. */
export interface LiveLog {
  readonly podUid: string;
  readonly container: string;
  readonly attempt: number;
  /** The newest file. */
  readonly path: string;
}

/** The container name of a log that the peer writes itself. */
export const containerOfOwnLog = (uid: string): string => (isAccessLog(uid) ? 'access' : 'events');
