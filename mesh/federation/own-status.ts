// Builds the status that this zone publishes to other zones, from what its mesh knows. Pure.

import type { Member } from '../mesh.ts';
import type { PublicEndpoint, ZoneStatusReport } from './federation.ts';
import { ENDPOINTS_LIMIT } from './status-values.ts';

/** Numbers are rounded to this many digits, so that an idle zone sends no updates. */
const DIGITS = 2;

export interface OwnState {
  readonly zone: string;
  readonly charter: number;
  readonly recoveries?: ZoneStatusReport['recoveries'];
  readonly level: number;
  readonly hasQuorum: boolean;
  readonly voters: readonly string[];
  readonly upgraded?: string;
}

export function ownZoneReport(members: readonly Member[], state: OwnState): ZoneStatusReport {
  const { voters, ...told } = state;
  const endpoints = publicEndpoints(members);
  const living = members.filter(({ status }) => status === 'alive');
  const rooms = living.filter(({ facts }) => facts.isCordoned !== true && facts.isWitness !== true);
  const prices = rooms.flatMap(({ facts }) => (facts.price === undefined ? [] : [facts.price]));
  const cheapest = prices.sort((a, b) => Number(a) - Number(b))[0];
  const spending = living.reduce((sum, { facts }) => sum + (Number(facts.price) || 0), 0);
  return {
    ...told,
    ...(spending > 0 && { spending: Number(spending.toPrecision(6)) }),
    alivePeers: living.length,
    peers: members.filter(({ status }) => status !== 'left').length,
    freeCpuMillis: rounded(rooms.reduce((sum, { facts }) => sum + freeCpuMillis(facts), 0)),
    ...(cheapest !== undefined && { price: cheapest }),
    addresses: living
      .filter(({ peer }) => voters.includes(peer))
      .flatMap(({ addresses }) => addresses.filter((address) => !address.startsWith('/')))
      .sort(),
    ...(endpoints.length > 0 && { endpoints }),
  };
}

/** A machine serves clients even while its peer is down, so dead members are listed while the limit allows. */
function publicEndpoints(members: readonly Member[]): readonly PublicEndpoint[] {
  const byNode = (a: PublicEndpoint, b: PublicEndpoint): number => (a.node < b.node ? -1 : 1);
  const withStatus = (...wanted: readonly Member['status'][]): readonly PublicEndpoint[] =>
    members
      .flatMap(({ status, facts: { name: node, publicAddresses: addresses } }) =>
        node && addresses && wanted.includes(status) ? { node, addresses } : [],
      )
      .sort(byNode);
  return [...withStatus('alive', 'suspect'), ...withStatus('dead')]
    .slice(0, ENDPOINTS_LIMIT)
    .sort(byNode);
}

function freeCpuMillis({ allocatable, allocated }: Member['facts']): number {
  const text = allocatable?.cpu ?? '0';
  const millis = text.endsWith('m') ? Number(text.slice(0, -1)) : Number(text) * 1_000;
  return Number.isFinite(millis) ? Math.max(0, millis - (allocated?.cpuMillis ?? 0)) : 0;
}

const rounded = (value: number): number => Number(value.toPrecision(DIGITS));
