// The directories of the archive. Pure.

import { join } from 'node:path';

export interface ArchivePlaces {
  /** Where logs arrive that their pods no longer need. */
  readonly inbox: string;
  readonly packed: string;
  /** What is remembered of pods, in one file for each. */
  readonly pods: string;
  /** Newest events, in one log for each namespace. */
  readonly events: string;
}

export const archivePlaces = (directory: string): ArchivePlaces => ({
  inbox: join(directory, 'inbox'),
  packed: join(directory, 'packed'),
  pods: join(directory, 'pods'),
  events: join(directory, 'events'),
});

/** An archive for each other peer whose logs have a copy here. */
export const copiesIn = (directory: string): string => join(directory, 'copies');

/** There, the files that the other peer still writes, so far as they came. */
export const growingIn = (archive: string): string => join(archive, 'growing');

export interface CopyPlaces extends ArchivePlaces {
  readonly peer: string;
  readonly place: string;
  readonly growing: string;
  /** Whose they are. Its time says until when all is here that was written. */
  readonly about: string;
}

export const copyPlaces = (directory: string, peer: string): CopyPlaces => {
  const place = join(copiesIn(directory), peer);
  return {
    ...archivePlaces(place),
    peer,
    place,
    growing: growingIn(place),
    about: join(place, 'about.json'),
  };
};

/** A log that is still written, or whose container is still here. */
export interface LiveLog {
  readonly podUid: string;
  readonly container: string;
  readonly attempt: number;
  /** The newest file. */
  readonly path: string;
}

/** The name of the container that a log of events stands for. */
export const EVENTS_CONTAINER = 'events';
