// Metrics retention: names the series files, and decides which to delete or downsample. Pure.
//
// A file's age is the time that newer files cover, not what the clock says: a clock jump must not delete anything.

/** Raw series, or downsampled ones (`outline`): the mean, minimum and maximum of each ten minutes. */
export type FileKind = 'series' | 'outline';

export interface SeriesFile {
  readonly name: string;
  readonly kind: FileKind;
  /** Increasing. A downsampled file has the number of the last file that it was made from. */
  readonly number: number;
  readonly fromMs: number;
  readonly untilMs: number;
  readonly bytes: number;
}

const DAY_MS = 24 * 3_600_000;
/** Retention: how much time the files may cover before the oldest is deleted. */
const RETENTION_MS: Readonly<Record<FileKind, number>> = {
  series: 15 * DAY_MS,
  outline: 396 * DAY_MS,
};
/** The longest time span that one file counts as covering, even if the clock jumped while it was written. */
const COVERED_LIMIT_MS: Readonly<Record<FileKind, number>> = {
  series: 3 * 3_600_000,
  outline: 2 * DAY_MS,
};

export const nameOfFile = ({ number, fromMs, untilMs, kind }: Omit<SeriesFile, 'name' | 'bytes'>) =>
  `${String(number).padStart(8, '0')}_${fromMs}_${untilMs}.${kind}`;

/** Undefined for other files. */
export function readFileName(name: string): Omit<SeriesFile, 'bytes'> | undefined {
  const [, number, fromMs, untilMs, kind] =
    /^(\d+)_(\d+)_(\d+)\.(series|outline)$/.exec(name) ?? [];
  if (kind === undefined) return undefined;
  return {
    name,
    kind: kind as FileKind,
    number: Number(number),
    fromMs: Number(fromMs),
    untilMs: Number(untilMs),
  };
}

const covered = ({ kind, fromMs, untilMs }: SeriesFile): number =>
  Math.min(COVERED_LIMIT_MS[kind], Math.max(0, untilMs - fromMs));

const bytesOf = (files: readonly SeriesFile[]): number =>
  files.reduce((sum, { bytes }) => sum + bytes, 0);

const newestFirst = (files: readonly SeriesFile[], kind: FileKind): readonly SeriesFile[] =>
  files.filter((file) => file.kind === kind).sort((a, b) => b.number - a.number);

/**
 * The share of the budget for downsampled files. If they could use all of it, old ones would leave no space for new
 * data.
 */
const DOWNSAMPLED_SHARE = 0.5;

/** The files that are too old or over the budget. Downsampled files, which are small, are deleted last. */
export function filesToDelete(
  files: readonly SeriesFile[],
  budgetBytes: number,
): readonly SeriesFile[] {
  const gone: SeriesFile[] = [];
  let bytes = 0;
  for (const kind of ['outline', 'series'] as const) {
    const mostBytes = kind === 'outline' ? DOWNSAMPLED_SHARE * budgetBytes : budgetBytes;
    let time = 0;
    let isOver = false;
    for (const file of newestFirst(files, kind)) {
      isOver ||= time > RETENTION_MS[kind] || bytes + file.bytes > mostBytes;
      if (isOver) gone.push(file);
      else bytes += file.bytes;
      time += covered(file);
    }
  }
  return gone;
}

/** The oldest files that add up to `bytes`, to free space on a full disk. */
export function oldestFiles(files: readonly SeriesFile[], bytes: number): readonly SeriesFile[] {
  const oldest: SeriesFile[] = [];
  let freed = 0;
  for (const file of newestFirst(files, 'series').toReversed()) {
    if (freed >= bytes) break;
    freed += file.bytes;
    oldest.push(file);
  }
  return oldest;
}

/** When files that are not downsampled yet use this share of the remaining budget, the oldest will soon be deleted. */
const FULL = 0.8;

/** About a day of files that are not downsampled yet. Empty until there are enough, or some are about to be deleted. */
export function filesToDownsample(
  files: readonly SeriesFile[],
  budgetBytes: number,
): readonly SeriesFile[] {
  const downsampled = newestFirst(files, 'outline');
  const last = downsampled[0]?.number ?? -1;
  const waiting = newestFirst(files, 'series').filter(({ number }) => number > last);
  const isFull = bytesOf(waiting) >= FULL * (budgetBytes - bytesOf(downsampled));
  const day: SeriesFile[] = [];
  let time = 0;
  for (const file of waiting.toReversed()) {
    day.push(file);
    time += covered(file);
    if (time >= DAY_MS) return day;
  }
  return isFull ? day : [];
}
