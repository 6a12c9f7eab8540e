// Measures the request rate on several routes to the same server. The routes take turns, because the machine's load
// varies.

export const KINDS = {
  kept: [],
  new: ['-H', 'Connection: close'],
  large: [],
} as const;
export type Kind = keyof typeof KINDS;

/** The best of all rounds, because other programs can only lower it. */
interface Figure {
  readonly perSecond: number;
  /** The figure as a fraction of the first route's. */
  readonly share: number;
  /** Of client, kernel, server and what is between them. Other work on the machine changes it little. */
  readonly cpuUs: number;
}

/** By route. */
export type Traffic = Readonly<Record<string, Readonly<Record<Kind, Figure>>>>;

export interface TrafficOptions {
  /** Runs a program where the client is. */
  readonly run: (...words: readonly string[]) => Promise<string>;
  /** The CPU time of all who take part, as it is now. */
  readonly cpuMs: () => number;
  readonly seconds: number;
  readonly rounds: number;
}

interface Sample {
  readonly perSecond: number;
  readonly cpuUs: number;
}

/** The first of `ways` is what the others are compared with. */
export async function measureTraffic(
  ways: Readonly<Record<string, string>>,
  { run, cpuMs, seconds, rounds }: TrafficOptions,
): Promise<Traffic> {
  const names = Object.keys(ways);
  const kinds = Object.keys(KINDS) as Kind[];
  const ask = async (way: string, kind: Kind): Promise<Sample> => {
    const url = `http://${ways[way]}/${kind === 'large' ? 'large' : ''}`;
    const beganMs = cpuMs();
    const said = await run('wrk', '-t1', '-c16', `-d${seconds}s`, ...KINDS[kind], url);
    const spentMs = cpuMs() - beganMs;
    const [, count] = /(\d+) requests in/.exec(said) ?? [];
    const [, perSecond] = /Requests\/sec:\s+([\d.]+)/.exec(said) ?? [];
    if (!(Number(count) > 0)) throw new Error(`nobody answers at ${url}: ${said}`);
    return { perSecond: Number(perSecond), cpuUs: (spentMs * 1_000) / Number(count) };
  };
  const seen = new Map(names.flatMap((way) => kinds.map((kind) => [way + kind, [] as Sample[]])));
  for (const way of names) await ask(way, 'kept');
  for (let round = 0; round < rounds; round++) {
    for (const kind of kinds) {
      // The order alternates, because a later route in a round may find the machine busier.
      for (const way of round % 2 === 0 ? names : names.toReversed()) {
        seen.get(way + kind)!.push(await ask(way, kind));
      }
    }
  }
  const bestOf = (way: string, kind: Kind): number =>
    Math.max(...seen.get(way + kind)!.map(({ perSecond }) => perSecond));
  const figureOf = (way: string, kind: Kind): Figure => ({
    perSecond: bestOf(way, kind),
    share: bestOf(way, kind) / bestOf(names[0]!, kind),
    cpuUs: Math.min(...seen.get(way + kind)!.map(({ cpuUs }) => cpuUs)),
  });
  return Object.fromEntries(
    names.map((way) => [way, Object.fromEntries(kinds.map((kind) => [kind, figureOf(way, kind)]))]),
  ) as Traffic;
}
