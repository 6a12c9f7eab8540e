// Lists the ports that are reachable from outside the cluster, and finds databases among them.

import type { CheckResult } from '../../../objects/health/finding.ts';
import type { Check, Examination, ExaminedPeer } from '../examination.ts';
import { databaseOf, type ExaminedPort } from '../published-ports.ts';
import { listText } from '../../../objects/routing/firewall-remedies.ts';

/** An entry of `status.exposed` in `skein doctor -o json`. */
export interface ExposedPort {
  readonly owner: string;
  readonly protocol: string;
  readonly port: number;
  /** On how many machines no rule closes it. */
  readonly machines: number;
  /** Whether each of these machines denies it to some clients. */
  readonly isRestricted: boolean;
}

type Access = 'open' | 'restricted' | 'closed';

function accessAt({ name, machine }: ExaminedPeer, published: ExaminedPort): Access {
  const { port, protocol, families, node = name, hasSourceRanges } = published;
  const byDefault = published.byDefault.get(name);
  if (node !== name || machine?.engines.length === 0 || byDefault === 'closed') return 'closed';
  const denials = (machine?.firewall?.denied ?? []).filter(
    (one) => one.protocol === protocol.toLowerCase() && one.first <= port && port <= one.last,
  );
  const coverAll = (some: typeof denials): boolean =>
    families.every((family) => some.some((one) => one.family === family));
  if (coverAll(denials.filter(({ isForAll }) => isForAll))) return 'closed';
  return hasSourceRanges || byDefault !== undefined || coverAll(denials) ? 'restricted' : 'open';
}

/** The ports of Services and pods, then those of the peers and of Ingresses. */
export function exposedPorts({ peers, published = [] }: Examination): readonly ExposedPort[] {
  const ofWorkloads = published.flatMap((one) =>
    peers.flatMap((peer) => {
      const access = accessAt(peer, one);
      return access === 'closed' ? [] : [{ ...one, isRestricted: access === 'restricted' }];
    }),
  );
  const ofPeers = peers.flatMap(({ machine }) =>
    (machine?.firewall?.openPorts ?? []).map((port) => ({
      owner: 'Skein',
      protocol: 'TCP',
      port,
      isRestricted: false,
    })),
  );
  const groups = Map.groupBy(
    [...ofWorkloads, ...ofPeers],
    ({ owner, protocol, port }) => `${owner} ${protocol} ${port}`,
  );
  return [...groups.values()].map((all) => {
    const { owner, protocol, port } = all[0]!;
    const isRestricted = all.every((one) => one.isRestricted);
    return { owner, protocol, port, machines: all.length, isRestricted };
  });
}

export const databaseCheck: Check = ({ peers, published = [] }) => {
  const open = published
    .filter((one) => databaseOf(one) !== undefined)
    .map((one) => ({ ...one, at: peers.filter((peer) => accessAt(peer, one) === 'open') }))
    .filter(({ at }) => at.length > 0);
  return [...Map.groupBy(open, ({ owner }) => owner)].map(([owner, all]): CheckResult => {
    const ports = [...new Set(all.map(({ port }) => port))];
    const at = [...new Set(all.flatMap((one) => one.at))];
    const deny = at.every(({ machine }) => machine?.firewall?.kind === 'ufw')
      ? `run ufw deny ${ports.join(',')}/${all[0]!.protocol.toLowerCase()} on each machine`
      : `deny ${ports.length > 1 ? 'these ports' : 'this port'} with a rule in each machine's firewall`;
    return {
      check: 'exposure',
      severity: 'note',
      peers: at.map(({ name }) => name),
      about: owner,
      sentence: `${databaseOf(all[0]!)} of ${owner} is reachable from outside at ${ports.length > 1 ? 'ports' : 'port'} ${listText(ports)}`,
      remedy: `if only pods need it, use a Service of type ClusterIP (in a Compose file, remove its \`ports\`); otherwise ${deny}`,
    };
  });
};

export const openAccessCheck: Check = ({ openAccess = [] }) => openAccess;
