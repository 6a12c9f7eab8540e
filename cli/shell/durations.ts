// Parses durations as people write them.

const UNITS: Readonly<Record<string, number>> = { s: 1, m: 60, h: 3_600, d: 86_400 };

/** Converts `90s`, `15m`, `24h`, `7d` or `1h30m` to seconds; undefined for anything else. */
export function parseSeconds(text: string): number | undefined {
  if (!/^(\d{1,9}[smhd])+$/.test(text)) return undefined;
  const parts = [...text.matchAll(/(\d+)([smhd])/g)];
  return parts.reduce((sum, [, count, unit]) => sum + Number(count) * UNITS[unit!]!, 0);
}

const WAIT_UNITS: Readonly<Record<string, number>> = { ms: 1, s: 1_000, m: 60_000, h: 3_600_000 };

/**
 * Parses a duration as kubectl's flags do, such as `30s`, `1.5h`, `0` or `-1s`, into milliseconds. Undefined for
 * anything else.
 */
export function parseWaitMs(text: string): number | undefined {
  if (/^[+-]?0$/.test(text)) return 0;
  if (!/^[+-]?(\d{1,9}(\.\d{1,9})?(ms|[smh]))+$/.test(text)) return undefined;
  const parts = [...text.matchAll(/([\d.]+)(ms|[smh])/g)];
  const sum = parts.reduce((all, [, count, unit]) => all + Number(count) * WAIT_UNITS[unit!]!, 0);
  return text.startsWith('-') ? -sum : sum;
}

/** Formats an age in the same units as kubectl: 90s, 5m10s, 3h, 2d4h. */
export function agoText(time: string | undefined, nowMs: number): string {
  const at = Date.parse(time ?? '');
  if (Number.isNaN(at)) return '<unknown>';
  const seconds = Math.max(0, Math.floor((nowMs - at) / 1_000));
  const [minutes, hours, days] = [60, 3_600, 86_400].map((unit) => Math.floor(seconds / unit)) as [
    number,
    number,
    number,
  ];
  const both = (large: string, rest: number, unit: string): string =>
    rest === 0 ? large : `${large}${rest}${unit}`;
  if (seconds < 120) return `${seconds}s`;
  if (minutes < 10) return both(`${minutes}m`, seconds % 60, 's');
  if (hours < 3) return `${minutes}m`;
  if (hours < 8) return both(`${hours}h`, minutes % 60, 'm');
  if (hours < 48) return `${hours}h`;
  return days < 8 ? both(`${days}d`, hours % 24, 'h') : `${days}d`;
}
