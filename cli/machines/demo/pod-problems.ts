// Says why the demo's pods do not become ready, from their status and their warning Events. Pure.

interface ContainerState {
  readonly terminated?: { readonly exitCode?: number; readonly message?: string };
}

export interface DemoPod {
  readonly metadata: { readonly uid: string };
  readonly status?: {
    readonly containerStatuses?: readonly {
      readonly ready?: boolean;
      readonly state?: ContainerState;
      readonly lastState?: ContainerState;
    }[];
  };
}

export interface DemoEvent {
  readonly type?: string;
  readonly message?: string;
  readonly involvedObject?: { readonly uid?: string };
}

/** One sentence for each distinct cause. */
export function podProblems(
  pods: readonly DemoPod[],
  events: readonly DemoEvent[],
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
