// One line of the overview: a figure of Skein, and that of its rival in the same run.

export interface Row {
  /** Such as `put, 1 client`; the same in each release, so that two can be compared. */
  readonly what: string;
  readonly unit: 'a second' | 'ms' | 'MB' | '%';
  readonly skein: number;
  readonly rival: number | undefined;
  /** Whose figure that is. */
  readonly against: string;
}

/** Skein's lead as a ratio to the rival, which does not depend on the machine's speed. */
export function leadOf({ unit, skein, rival }: Row): number | undefined {
  if (rival === undefined || rival === 0 || skein === 0) return undefined;
  return unit === 'a second' ? skein / rival : rival / skein;
}
