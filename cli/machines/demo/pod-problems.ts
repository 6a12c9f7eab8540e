// Says why the demo's pods do not become ready, from their status and their warning Events. Pure.

import type { Stored } from '../../../actors/index.ts';

/** One sentence for each distinct cause. */
export function podProblems(
  pods: readonly Stored<'Pod'>[],
  events: readonly Stored<'Event'>[],
): readonly string[] {
  const problems = pods.flatMap(({ metadata, status }) => {
    const [container] = status?.containerStatuses ?? [];
    if (container?.ready === true) return [];
    const exit = container?.state?.terminated ?? container?.lastState?.terminated;
    if (exit !== undefined)
      return exit.message || `its container exited with code ${exit.exitCode}`;
    return events
      .filter(
        ({ type, involvedObject }) => type === 'Warning' && involvedObject?.uid === metadata.uid,
      )
      .flatMap(({ message }) => message ?? []);
  });
  return [...new Set(problems)];
}
