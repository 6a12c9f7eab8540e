// Finds the zone that machines are added to, and the addresses at which they reach it.

import { formatHostPort } from '../../mesh/index.ts';
import type { Session } from '../client/session.ts';
import { knownZones } from '../client/zones/zone-choice.ts';
import { refused } from '../shell/failure.ts';
import { joinCandidates } from './add-plan.ts';
import type { Inspected } from './inspection.ts';
import type { PeerAddress } from './port-check.ts';
import { probeFrom } from './port-probes.ts';
import { apiSponsor, sshSponsor, type Sponsor } from './sponsor.ts';

/** Where the machines go. */
export interface Target {
  /** Undefined if the first machine creates the zone. */
  readonly sponsor: Sponsor | undefined;
  /** A zone with which a new zone is federated. */
  readonly federation?: { readonly zone: string; readonly sponsor: Sponsor };
}

/** A machine of the list that is a member already is preferred, because its root needs no rights in other zones. */
export async function findTarget(
  current: Session | undefined,
  zone: string | undefined,
  machines: readonly Inspected[],
): Promise<Target> {
  const member = machines.find(
    ({ peer }) => peer !== undefined && (zone ?? peer.zone) === peer.zone,
  );
  if (current === undefined) return { sponsor: member && sshSponsor(member.remote) };
  const { status } = await current.client.api.peerStatuses.get('self');
  if (zone === undefined) return { sponsor: apiSponsor(current.client) };
  const zones = (await knownZones(current.client)).map(({ metadata }) => metadata.name);
  // While the kubeconfig's own zone is lost, only a client of a named zone writes to another one.
  const sponsor = apiSponsor(zones.length > 1 ? await current.inZone(status.zone) : current.client);
  if (zone === status.zone) return { sponsor };
  if (!zones.includes(zone))
    return { sponsor: undefined, federation: { zone: status.zone, sponsor } };
  return {
    sponsor:
      member === undefined ? apiSponsor(await current.inZone(zone)) : sshSponsor(member.remote),
  };
}

/** Of its live peers, in the order in which they are tried. */
export async function peerAddresses(sponsor: Sponsor): Promise<readonly PeerAddress[]> {
  const alive = (await sponsor.members()).filter(({ status }) => status.state === 'alive');
  return joinCandidates(alive.flatMap(({ spec }) => spec.addresses)).map((address) => ({
    ...address,
    name:
      alive.find(({ spec }) => spec.addresses.includes(formatHostPort(address)))?.metadata.name ??
      address.host,
  }));
}

/** The first address of a live member that the machine can connect to. */
export async function joinAddress(
  { remote, addresses }: Inspected,
  sponsor: Sponsor,
): Promise<string> {
  const candidates = (await peerAddresses(sponsor)).filter(({ host }) => !addresses.includes(host));
  const [first] = await probeFrom(remote, candidates);
  if (first !== undefined) return formatHostPort(first);
  throw refused(
    `It reaches no peer at ${candidates.map(formatHostPort).join(', ') || 'any address'}. Open the ports of docs/reference/requirements.md between the machines.`,
  );
}
