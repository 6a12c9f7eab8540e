// Durations as Prometheus writes them: `5m`, `1h30m`, `1d12h`.

const units = [
  ['y', 365 * 86_400_000],
  ['w', 7 * 86_400_000],
  ['d', 86_400_000],
  ['h', 3_600_000],
  ['m', 60_000],
  ['s', 1_000],
  ['ms', 1],
] as const;

/** The units from large to small, each once. */
const pattern = new RegExp(`^${units.map(([unit]) => `(?:(\\d+)${unit})?`).join('')}$`);

/** Parses a duration into milliseconds; undefined if the text is not a duration. */
export function durationMs(text: string): number | undefined {
  const found = text === '' ? null : pattern.exec(text);
  if (found === null) return undefined;
  return units.reduce((sum, [, ms], index) => sum + Number(found[index + 1] ?? 0) * ms, 0);
}
