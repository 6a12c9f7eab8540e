// Tells how far the engine's downloads have come while a pod waits for an image.

import { withTimeout, type Clock } from '../../../../runtime/index.ts';
import type { Download, EngineContent } from '../../../objects/images/engine-content.ts';

/** Each report is a write to the store, so a quick pull has none. */
const INTERVAL_MS = 5_000;
const MEGABYTE = 1e6;

/** The engine does not say for which image it downloads a blob, so the text is about the machine. */
function progressText(downloads: readonly Download[]): string {
  const megabytes = (field: 'offset' | 'total'): number =>
    Math.round(downloads.reduce((sum, one) => sum + one[field], 0) / MEGABYTE);
  const layers = downloads.length === 1 ? 'a layer' : `${downloads.length} layers`;
  return `its machine is downloading ${layers}, and has ${megabytes('offset')} of ${megabytes('total')} MB`;
}

/** Resolves as `pull` does. */
export async function withPullProgress<T extends object>(
  pull: Promise<T>,
  content: EngineContent | undefined,
  clock: Clock,
  report: (text: string) => void,
): Promise<T> {
  if (content?.downloads === undefined) return pull;
  for (;;) {
    const result = await withTimeout(clock, INTERVAL_MS, pull);
    if (result !== undefined) return result;
    const downloads = await content.downloads();
    report(
      downloads.length === 0
        ? 'its machine is unpacking it, or waits for its source'
        : progressText(downloads),
    );
  }
}
