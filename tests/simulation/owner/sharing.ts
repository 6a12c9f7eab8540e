// What the owner does when a zone refuses a spread, because an earlier spread has left the namespace there.

import type { Laptop } from './laptop.ts';

/** Runs each printed command in the zone that it names. Resolves with whether there was one. */
export async function followSharingRemedies(
  output: string,
  run: (zone: string, line: string) => Promise<unknown>,
): Promise<boolean> {
  const remedies = [...output.matchAll(/`skein (annotate namespace [^`]+ --zone ([\w-]+))`/g)];
  for (const [, line, zone] of remedies) await run(zone!, line!);
  return remedies.length > 0;
}

/** Runs a command that spreads the namespace, and repeats it after the remedies. */
export async function spreadEverywhere(
  laptop: Laptop,
  zone: string,
  line: string,
): Promise<boolean> {
  const { isDone, output } = await laptop.run(zone, line);
  if (isDone || !(await followSharingRemedies(output, laptop.run))) return isDone;
  return laptop.skein(zone, line);
}
