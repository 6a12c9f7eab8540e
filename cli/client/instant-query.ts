// Instant queries of the peers' Prometheus API. The dashboard's page imports this file, so it needs nothing of Node.

/** The response of Prometheus' API to an instant query. */
export interface InstantAnswer {
  readonly data?: {
    readonly result?: readonly {
      readonly metric: Readonly<Record<string, string>>;
      readonly value: readonly [seconds: number, value: string];
    }[];
  };
}

export const queryPath = (query: string): string =>
  `/prometheus/api/v1/query?${new URLSearchParams({ query }).toString()}`;

/** The values by two labels, as `FIRST/SECOND`. */
export const valuesBy = (
  answer: InstantAnswer | undefined,
  first: string,
  second: string,
): ReadonlyMap<string, number> =>
  new Map(
    (answer?.data?.result ?? [])
      .map(({ metric, value }) => [`${metric[first] ?? ''}/${metric[second]}`, +value[1]] as const)
      .filter(([, value]) => Number.isFinite(value)),
  );
