// Builds the status that this zone publishes to other zones, from what its mesh knows. Pure.

import type { Member } from '../mesh.ts';
import type { ZoneStatusReport } from './federation.ts';

/** Numbers are rounded to this many digits, so that an idle zone sends no updates. */
const DIGITS = 2;

export interface OwnState {
  readonly zone: string;
  readonly charter: number;
  readonly level: number;
  readonly hasQuorum: boolean;
  readonly voters: readonly string[];
}

export function ownZoneReport(members: readonly Member[], state: OwnState): ZoneStatusReport {
  const { voters, ...told } = state;
  const living = members.filter(({ status }) => status === 'alive');
  const rooms = living.filter(({ facts }) => facts.isCordoned !== true && facts.isWitness !== true);
  const prices = rooms.flatMap(({ facts }) => (facts.price === undefined ? [] : [facts.price]));
  const cheapest = prices.sort((a, b) => Number(a) - Number(b))[0];
  return {
    ...told,
    alivePeers: living.length,
    peers: members.filter(({ status }) => status !== 'left').length,
    freeCpuMillis: rounded(rooms.reduce((sum, { facts }) => sum + freeCpuMillis(facts), 0)),
    ...(cheapest !== undefined && { price: cheapest }),
    addresses: living
      .filter(({ peer }) => voters.includes(peer))
      .flatMap(({ addresses }) => addresses.filter((address) => !address.startsWith('/')))
      .sort(),
  };
}

function freeCpuMillis({ allocatable, allocated }: Member['facts']): number {
  const text = allocatable?.cpu ?? '0';
  const millis = text.endsWith('m') ? Number(text.slice(0, -1)) : Number(text) * 1_000;
  return Number.isFinite(millis) ? Math.max(0, millis - (allocated?.cpuMillis ?? 0)) : 0;
}

const rounded = (value: number): number => Number(value.toPrecision(DIGITS));
