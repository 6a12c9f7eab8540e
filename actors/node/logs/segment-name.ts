// The file names of log segments in the archive, which encode the log and its time range. Pure.
//
//   UID_CONTAINER_ATTEMPT.NUMBER.ENDED              as its writer left it
//   UID_CONTAINER_ATTEMPT.NUMBER.ENDED.BEGUN.gz     compressed; times are in milliseconds
//   UID_CONTAINER_ATTEMPT.NUMBER.BEGIN.AFTER        in a replica: see replicas/disk/growing-files.ts

export interface SegmentName {
  /** The pod's uid, the container and its attempt. */
  readonly log: string;
  readonly podUid: string;
  readonly container: string;
  /** The files of a log have consecutive numbers. */
  readonly number: number;
  readonly endedMs: number;
  /** Undefined until the segment is compressed. */
  readonly begunMs: number | undefined;
}

const NAME = /^((.+)_([^_.]+)_\d+)\.(\d+)\.(\d+)(?:\.(\d+)\.gz)?$/;

/** Undefined for foreign files and incomplete ones. */
export function readSegmentName(name: string): SegmentName | undefined {
  const found = name.startsWith('.') ? null : NAME.exec(name);
  if (found === null) return undefined;
  const [, log = '', podUid = '', container = '', number, ended, begun] = found;
  return {
    log,
    podUid,
    container,
    number: Number(number),
    endedMs: Number(ended),
    begunMs: begun === undefined ? undefined : Number(begun),
  };
}

/** A file of a log, wherever it is: its log and its number. */
export interface NumberedFile {
  readonly log: string;
  readonly number: number;
}

const LOG = /^([A-Za-z0-9][\w.-]*)_([^_.]+)_(\d+)$/;
const LOG_LIMIT = 200;
const GROWING = /^(.+)\.(\d+)\.(\d+)\.(\d+)$/;

interface LogParts {
  readonly podUid: string;
  readonly container: string;
}

/** Undefined for an invalid log name. A valid one is safe as a file name, even if it came from another peer. */
export function readLogName(log: string): LogParts | undefined {
  const [, podUid, container] = (log.length <= LOG_LIMIT && LOG.exec(log)) || [];
  return podUid === undefined || container === undefined ? undefined : { podUid, container };
}

export const fileName = ({ log, number }: NumberedFile): string =>
  `${log}.${String(number).padStart(6, '0')}`;

/** A segment of a file that another peer is still writing. */
interface GrowingSegment {
  readonly begin: number;
  readonly afterMs: number;
}

export const growingName = (file: NumberedFile, { begin, afterMs }: GrowingSegment): string =>
  `${fileName(file)}.${begin}.${afterMs}`;

export function readGrowingName(
  name: string,
): (NumberedFile & LogParts & GrowingSegment) | undefined {
  const [, log = '', number, begin, afterMs] = GROWING.exec(name) ?? [];
  const parts = readLogName(log);
  return (
    parts && {
      log,
      number: Number(number),
      ...parts,
      begin: Number(begin),
      afterMs: Number(afterMs),
    }
  );
}

export const arrivedName = (file: NumberedFile, endedMs: number): string =>
  `${fileName(file)}.${Math.trunc(endedMs)}`;

export const compressedName = (name: string, begunMs: number): string =>
  `${name}.${Math.trunc(begunMs)}.gz`;

/** Identifies a segment, the same before and after compression. */
export const identityOf = ({ log, number, endedMs }: SegmentName): string =>
  `${log}.${number}.${endedMs}`;
