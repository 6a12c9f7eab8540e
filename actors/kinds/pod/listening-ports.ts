// The condition in which a pod's machine records the ports that the pod listens on, such as `5432/TCP,53/UDP`. Pure.
//
// Other zones can connect only to known ports, and a virtual IP promises all of them.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';

export const LISTENING = 'skein.dev/Listening';
const PORTS_LIMIT = 32;

export interface ListeningPort {
  readonly protocol: 'TCP' | 'UDP';
  readonly port: number;
}

export const listeningPortsOf = ({ status }: Readonly<Pod>): readonly ListeningPort[] =>
  [
    ...(status?.conditions?.find(({ type }) => type === LISTENING)?.message ?? '').matchAll(
      /(\d+)\/(TCP|UDP)/g,
    ),
  ].map(([, port, protocol]) => ({ port: Number(port), protocol: protocol as 'TCP' | 'UDP' }));

/**
 * The condition's next message; undefined if it stays. Ports are never removed, so a pod causes few writes however often
 * it opens and closes them.
 */
export function withListeningPorts(
  pod: Readonly<Pod>,
  found: readonly ListeningPort[],
): string | undefined {
  const textOf = ({ port, protocol }: ListeningPort): string => `${port}/${protocol}`;
  const known = new Set(listeningPortsOf(pod).map(textOf));
  const lowestFirst = found.toSorted((a, b) => a.port - b.port).map(textOf);
  const all = [...new Set([...known, ...lowestFirst])].slice(0, PORTS_LIMIT);
  return all.length > known.size ? all.join() : undefined;
}
