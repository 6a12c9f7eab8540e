// Formats ages. The dashboard uses this file too, so it imports nothing that needs Node.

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
