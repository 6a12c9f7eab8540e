// What `skein install` does on a simulated machine: creates a zone, joins one, or federates a new zone with another.

import { acceptZone } from '../../../../actors/peer/host/federating.ts';
import { zoneEntry } from '../../../../actors/peer/federation/zone-entry.ts';
import type { Peer } from '../../../../actors/peer/peer.ts';
import type { Charter } from '../../../../actors/objects/federation/charter.ts';
import { clusterRecord } from '../../../../actors/zone/pki/records.ts';
import { refused } from '../../../../cli/shell/failure.ts';
import type { FederationJoinRequest } from '../../../../mesh/index.ts';
import { ok, withTimeout, type Result } from '../../../../runtime/index.ts';
import type { Machine, OwnerWorld } from '../world.ts';
import { membershipOf, writeAsLeader } from './host-resources.ts';

/** For each step. A peer that dies meanwhile never responds. */
const STEP_TIMEOUT_SECONDS = 60;

export interface Installation {
  /** The machine whose address was given. Undefined for the first machine of a cluster. */
  readonly sponsor: Machine | undefined;
  readonly token: string;
}

/** Throws the message of a failure. */
export type Install = (machine: Machine, installation: Installation) => Promise<void>;

function peerOf({ member }: Machine): Peer {
  const peer = member.life?.peer;
  if (peer === undefined) throw refused(`${member.name} does not respond.`);
  return peer;
}

/** `authorities` has the certificate of each zone's API. Only the first machine of a zone can create it. */
export function createInstaller(
  world: OwnerWorld,
  authorities: ReadonlyMap<string, string>,
): Install {
  const finished = async <T>(what: string, step: Promise<T>): Promise<T> => {
    const result = await withTimeout(world.clock, STEP_TIMEOUT_SECONDS * 1_000, step);
    if (result === undefined || result === false) throw refused(`Failed to ${what}.`);
    return result;
  };
  const valueOf = <T>(result: Result<T>): T => {
    if (!result.ok) throw refused(result.error.message);
    return result.value;
  };

  async function startPeer({ cluster, member }: Machine): Promise<void> {
    cluster.start(member);
    const hasNode = (): boolean =>
      member.life?.peer?.objects.view.get('Node', '', member.name) !== undefined;
    await finished('start the peer', world.waitFor(hasNode, STEP_TIMEOUT_SECONDS));
  }

  async function createZone(machine: Machine): Promise<void> {
    const { zone, cluster, member } = machine;
    await startPeer(machine);
    const apiAuthority = authorities.get(zone) ?? '';
    const written = writeAsLeader(cluster, [
      clusterRecord.put({ name: zone, membershipKey: '', apiAuthority }),
      ...membershipOf(member.name, zone),
    ]);
    await finished('create the zone', written);
  }

  async function federate(machine: Machine, sponsor: Machine): Promise<void> {
    const { zone: name } = machine;
    const { store, mesh } = peerOf(machine);
    const entry = valueOf(zoneEntry(store, mesh));
    const request = { name, entry: JSON.stringify(entry) } as FederationJoinRequest;
    const redeemTie = async () => ok({ name, entry });
    const grant = valueOf(
      await finished('federate', acceptZone(request, { redeemTie }, peerOf(sponsor))),
    );
    const charter = JSON.parse(grant.charter) as Charter;
    valueOf(await finished('federate', peerOf(machine).charter.adopt(charter, name)));
    const isLinked = (): boolean =>
      machine.member.life?.peer?.federation
        .zones()
        .some(({ roundTripMs }) => roundTripMs !== undefined) === true;
    await finished('link the zones', world.waitFor(isLinked, STEP_TIMEOUT_SECONDS));
  }

  return async (machine, { sponsor, token }) => {
    const { zone, cluster, member } = machine;
    if (sponsor !== undefined && token === `simulated.peer.${zone}`) {
      await finished('join', writeAsLeader(cluster, membershipOf(member.name, zone)));
      return startPeer(machine);
    }
    if (!member.name.endsWith('-p01'))
      throw refused(`${member.name} cannot create a simulated zone.`);
    await createZone(machine);
    if (sponsor !== undefined) await federate(machine, sponsor);
  };
}
