// Diagnoses pod network paths for `skein doctor`: sends an MTU-sized probe to each live machine.

import type { KnownPaths } from './known-paths.ts';
import type { MachineLinks } from './overlay-links.ts';
import type { KnownMachine } from './remote-machines.ts';
import { tunnelAddress } from './route-plan.ts';
import type { PathReport } from './pod-paths.ts';
import type { PathProbes } from './path-probes.ts';
import { isPathOpen } from './path-mtu-discovery.ts';

/** How long a packet may take; there are two attempts. */
const PROBE_TIMEOUT_MS = 400;

/** The tunnel addresses of this machine and another, in this machine's main family. */
export function endsOf(
  { own }: Pick<MachineLinks, 'own'>,
  ranges: readonly string[],
): { readonly from: string; readonly to: string; readonly range: string } {
  const [main = ''] = own;
  const same = ranges.find((range) => range.includes(':') === main.includes(':'));
  const range = same ?? ranges[0]!;
  return { from: tunnelAddress(main), to: tunnelAddress(range), range };
}

export async function diagnosePaths(
  working:
    | { readonly known: KnownPaths; readonly probes: PathProbes; readonly machine: MachineLinks }
    | undefined,
  machines: readonly KnownMachine[],
): Promise<readonly PathReport[]> {
  if (working === undefined) return [];
  const { known, probes, machine } = working;
  const living = machines.filter(({ isAlive }) => isAlive);
  return Promise.all(
    living.map(async ({ node, peer, ranges, key }) => {
      const { link, mtu } = known.to(peer);
      const isOpen = await isPathOpen(probes, endsOf(machine, ranges).to, mtu, PROBE_TIMEOUT_MS);
      const hasWire = machine.wireKey !== undefined && key !== undefined;
      return { node, link, mtu, isOpen, hasWire, port: machine.podPort };
    }),
  );
}
