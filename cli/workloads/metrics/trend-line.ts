// Draws a sparkline of block characters: ▁▂▅█▅▂.

const BLOCKS = '▁▂▃▄▅▆▇█';

/** One character for each value, and a space for a missing one. The scale runs from the minimum to the maximum. */
export function trendLine(values: readonly (number | undefined)[]): string {
  const known = values.filter((value): value is number => Number.isFinite(value));
  const least = Math.min(...known);
  const most = Math.max(...known);
  return values
    .map((value) => {
      if (value === undefined || !Number.isFinite(value)) return ' ';
      // A constant series is drawn at the bottom.
      const height = most === least ? 0 : (value - least) / (most - least);
      return BLOCKS[Math.round(height * (BLOCKS.length - 1))]!;
    })
    .join('');
}
