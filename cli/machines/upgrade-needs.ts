// What an upgrade to this program's own version needs of a zone, and for which architectures.

import type { Node } from 'kubernetes-types/core/v1.d.ts';
import { refused } from '../shell/failure.ts';
import { ARCHITECTURES } from './executable/linux-node.ts';

/** By Kubernetes' names for them. */
const OF_NODES: ReadonlyMap<string | undefined, string> = new Map([
  ['amd64', 'x64'],
  ['arm64', 'arm64'],
]);

interface PeerFacts {
  readonly metadata: { readonly name: string };
  readonly status: { readonly version?: string | undefined };
}

const isNewer = (version: string, than: string): boolean =>
  version.localeCompare(than, 'en', { numeric: true }) > 0;

export function checkNoDowngrade(version: string, peers: readonly PeerFacts[]): void {
  const newer = peers.find(({ status }) => isNewer(status.version ?? version, version));
  if (newer !== undefined)
    throw refused(
      `${newer.metadata.name} runs Skein ${newer.status.version}, and this program is only ${version}. Install the newer version on this computer. To roll back on purpose, name the older release with --archive.`,
    );
}

/** A peer without a Node may have any architecture. */
export function neededArchitectures(
  peers: readonly PeerFacts[],
  nodes: readonly Node[],
): readonly string[] {
  const known = new Map(
    nodes.map(({ metadata, status }) => [
      metadata?.name,
      OF_NODES.get(status?.nodeInfo?.architecture),
    ]),
  );
  return [...new Set(peers.flatMap(({ metadata }) => known.get(metadata.name) ?? ARCHITECTURES))];
}
