// What an upgrade to this program's own version needs of a zone, and for which architectures.

import type { Node } from 'kubernetes-types/core/v1.d.ts';
import { FIRST_LEVEL, OLDEST_LEVEL } from '../../actors/index.ts';
import type { Client } from '../client/client.ts';
import { VERSION } from '../version.ts';
import type { Session } from '../client/session.ts';
import { throughOutage } from '../client/waiting.ts';
import { asFailure, refused } from '../shell/failure.ts';
import type { Terminal } from '../shell/terminal.ts';
import { ARCHITECTURES } from './executable/linux-node.ts';
import { warningLine } from '../shell/warnings.ts';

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

async function readFormatLevel({ api }: Pick<Client, 'api'>): Promise<number> {
  // Peers at the first level lack this resource.
  return (await api.upgrades.find('self'))?.status.level ?? FIRST_LEVEL;
}

function refuseOldLevel(level: number, what: string): void {
  if (level >= OLDEST_LEVEL) return;
  throw refused(
    `${what} is at format level ${level}, and Skein ${VERSION} needs level ${OLDEST_LEVEL}. ` +
      'First upgrade it with the `skein` of release 0.5.0, and run `skein upgrade finish`. Nothing was changed.',
  );
}

/** Throws unless the zone of this client's peer can run beside this release. `what` names the zone. */
export async function checkFormatLevel(client: Pick<Client, 'api'>, what: string): Promise<void> {
  refuseOldLevel(await readFormatLevel(client), what);
}

/**
 * Throws if another zone of the federation is too old for a link to this release. A zone that is down, or in which the
 * user has no rights, must not prevent an upgrade: its link is refused if it turns out to be too old.
 */
export async function checkOtherZones(
  { client, inZone }: Pick<Session, 'client' | 'inZone'>,
  terminal: Terminal,
): Promise<void> {
  const zones = await throughOutage(client, terminal.interrupted, () => client.api.zones.list());
  for (const { metadata, spec, status } of zones) {
    const isOwnZone = spec.serverName === undefined;
    if (isOwnZone) continue;
    const level =
      status.formatLevel ??
      (await inZone(metadata.name)
        .then(readFormatLevel)
        .catch((error: unknown) => asFailure(error)));
    if (typeof level === 'number') refuseOldLevel(level, `Zone ${metadata.name}`);
    else
      terminal.err(
        warningLine(
          'zone-unreachable',
          `the format level of zone ${metadata.name} is unknown: ${level.message}\nIf it is below ${OLDEST_LEVEL}, \`skein doctor\` will report that its link is refused.`,
        ),
      );
  }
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
