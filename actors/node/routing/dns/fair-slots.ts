// Shares a fixed number of slots fairly among clients, so that no client can take them all. Pure.
//
// A client may hold as many slots as are free: one alone gets half of them, two get a third each. So there is always
// a slot for the next client.

export interface FairSlots {
  /** Returns a function that releases the slot; undefined if this client may not have another slot now. */
  readonly take: (client: string) => (() => void) | undefined;
}

export function createFairSlots(limit: number): FairSlots {
  const taken = new Map<string, number>();
  let all = 0;
  const change = (client: string, by: number): void => {
    const own = (taken.get(client) ?? 0) + by;
    if (own === 0) taken.delete(client);
    else taken.set(client, own);
    all += by;
  };
  return {
    take: (client) => {
      if ((taken.get(client) ?? 0) >= limit - all) return undefined;
      change(client, 1);
      return () => change(client, -1);
    },
  };
}
