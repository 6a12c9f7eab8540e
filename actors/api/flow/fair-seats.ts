// Fair queueing: a free seat goes to the waiting flow that holds the fewest. Pure.
//
//             seat free                          its flow has the fewest seats
//   request ------------> seated --release--> (gone)     ^
//      \--- none free --> waiting -----------------------/
//      \--- too many wait --> refused          \--- withdraw --> (gone)

interface Waiting<T> {
  readonly flow: string;
  readonly width: number;
  readonly item: T;
}

interface Flow<T> {
  readonly waiting: Waiting<T>[];
  seats: number;
  /** When the flow last got a seat, counted in turns. */
  servedAt: number;
}

export interface FairSeats<T> {
  /**
   * Takes seats, or queues the request in its flow; `full` if the flow's queue or the total of all queues is too long.
   */
  readonly ask: (flow: string, width: number, item: T) => 'seated' | 'waiting' | 'full';
  /** Returns seats, and gives them to waiting requests, which are returned in order. */
  readonly release: (flow: string, width: number) => readonly T[];
  /** Gives seats to waiting requests after the limits have changed. */
  readonly wake: () => readonly T[];
  /** Removes a waiting request from its queue. */
  readonly withdraw: (flow: string, item: T) => void;
  readonly counters: () => {
    readonly seated: number;
    readonly waiting: number;
    readonly flows: number;
  };
}

/** The limits, which may change at any time. */
export interface FairSeatsOptions {
  readonly seats: number;
  /** The most waiting requests of one flow. */
  readonly lineLimit: number;
  /** The most waiting requests of all flows. */
  readonly waitingLimit: number;
}

/** A request that needs more seats than exist runs when no other request holds a seat. */
export function createFairSeats<T>(options: FairSeatsOptions): FairSeats<T> {
  const flows = new Map<string, Flow<T>>();
  let seated = 0;
  let waiting = 0;
  let turn = 0;

  const fits = (width: number): boolean => seated === 0 || seated + width <= options.seats;

  const flowOf = (name: string): Flow<T> => {
    let flow = flows.get(name);
    if (flow === undefined) flows.set(name, (flow = { waiting: [], seats: 0, servedAt: 0 }));
    return flow;
  };

  /** A flow without seats and waiting requests is removed. */
  const tidy = (name: string, flow: Flow<T>): void => {
    if (flow.seats === 0 && flow.waiting.length === 0) flows.delete(name);
  };

  const seat = (flow: Flow<T>, width: number): void => {
    flow.seats += width;
    flow.servedAt = ++turn;
    seated += width;
  };

  const next = (): Flow<T> | undefined => {
    let best: Flow<T> | undefined;
    for (const flow of flows.values()) {
      if (flow.waiting.length === 0) continue;
      const isBetter =
        best === undefined ||
        flow.seats < best.seats ||
        (flow.seats === best.seats && flow.servedAt < best.servedAt);
      if (isBetter) best = flow;
    }
    return best;
  };

  /** Small requests cannot overtake the next request in line, or a request that needs many seats would starve. */
  const seatNext = (): T[] => {
    const chosen: T[] = [];
    while (waiting > 0) {
      const flow = next()!;
      const { width, item } = flow.waiting[0]!;
      if (!fits(width)) break;
      flow.waiting.shift();
      waiting--;
      seat(flow, width);
      chosen.push(item);
    }
    return chosen;
  };

  return {
    ask: (name, width, item) => {
      const flow = flowOf(name);
      if (waiting === 0 && fits(width)) {
        seat(flow, width);
        return 'seated';
      }
      if (flow.waiting.length >= options.lineLimit || waiting >= options.waitingLimit) {
        tidy(name, flow);
        return 'full';
      }
      flow.waiting.push({ flow: name, width, item });
      waiting++;
      return 'waiting';
    },
    release: (name, width) => {
      const flow = flows.get(name)!;
      flow.seats -= width;
      seated -= width;
      const chosen = seatNext();
      tidy(name, flow);
      return chosen;
    },
    wake: seatNext,
    withdraw: (name, item) => {
      const flow = flows.get(name);
      const at = flow?.waiting.findIndex((one) => one.item === item) ?? -1;
      if (flow === undefined || at < 0) return;
      flow.waiting.splice(at, 1);
      waiting--;
      tidy(name, flow);
    },
    counters: () => ({ seated, waiting, flows: flows.size }),
  };
}
