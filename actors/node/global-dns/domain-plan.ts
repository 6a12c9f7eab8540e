// What a delegated domain answers at present: its names, grouped by the endpoints that they share. Pure.

import type { StoreView } from '../../../consensus/index.ts';
import { charterOf, ownZone } from '../../objects/federation/charter.ts';
import { confirmedKey } from '../../objects/federation/home-zone.ts';
import { failsOverAutomatically, primaryOf } from '../../objects/federation/primary-record.ts';
import { isWithin, type DelegatedDomain } from '../../objects/global-dns/delegated-domain.ts';
import { zonesOfNamespace, type ZoneEndpoint } from '../../objects/global-dns/domains.ts';
import { selectTargets, targetKey } from './endpoint-selection.ts';
import type { HealthTable, SelectedTarget } from './endpoint-selection.ts';
import type { DomainData, ProbeTarget } from './name-server.ts';
import type { PublicName } from './public-names.ts';

/** The most probes in one round: 16 zones with 8 dual-stack endpoints each, at two ports. */
const TARGETS_LIMIT = 512;

export interface PlanInputs {
  readonly records: Pick<StoreView, 'get'>;
  readonly endpoints: readonly ZoneEndpoint[];
}

export interface NameGroup {
  readonly names: readonly PublicName[];
  readonly targets: readonly SelectedTarget[];
}

/** Whether this zone is cut off from the voting zones, and therefore from the namespace's database. */
function lacksWriters(records: PlanInputs['records'], namespace: string): boolean {
  const primary =
    records.get(confirmedKey) === undefined ? primaryOf(records, namespace) : undefined;
  return (
    primary !== undefined && (failsOverAutomatically(primary) || primary.zone !== ownZone(records))
  );
}

/** Groups the names that resolve. */
export function groupNames(
  { records, endpoints }: PlanInputs,
  names: readonly PublicName[],
  health: HealthTable,
): readonly NameGroup[] {
  const groups = new Map<string, NameGroup & { readonly names: PublicName[] }>();
  for (const name of names.filter(({ excluded }) => excluded === undefined)) {
    const { namespace, probe } = name;
    const zones = zonesOfNamespace(records, namespace);
    const isUnleased = lacksWriters(records, namespace);
    const key = `${zones.join()} ${probe.port} ${probe.protocol} ${isUnleased}`;
    if (!groups.has(key)) {
      const targets = endpoints
        .filter(({ zone }) => zones.includes(zone))
        .flatMap(({ addresses, ...machine }) =>
          addresses.map((address) => ({ ...machine, address, ...probe })),
        );
      const whyAvoided = (zone: string): string | undefined => {
        if (charterOf(records)?.zones[zone]?.isDrained === true) return 'its zone is evacuated';
        return isUnleased && zone === ownZone(records) ? 'its zone has lost its lease' : undefined;
      };
      groups.set(key, {
        names: [],
        targets: selectTargets(targets, health, whyAvoided, isUnleased),
      });
    }
    groups.get(key)!.names.push(name);
  }
  return [...groups.values()];
}

export function targetsOf(groups: readonly NameGroup[]): readonly ProbeTarget[] {
  const all = groups.flatMap(({ targets }) => targets.map((one) => [targetKey(one), one] as const));
  return [...new Map(all).values()].slice(0, TARGETS_LIMIT);
}

export const domainData = (
  { name, servers }: DelegatedDomain,
  groups: readonly NameGroup[],
  texts: DomainData['texts'],
): DomainData => ({
  name,
  servers,
  pools: groups.map(({ targets }) => {
    const answered = targets.filter(({ isAnswered }) => isAnswered);
    return [...new Set(answered.map(({ zone }) => zone))].map((zone) =>
      answered.filter((one) => one.zone === zone).map(({ address }) => address),
    );
  }),
  hosts: groups.flatMap(({ names }, pool) => names.map((one) => [one.name, pool] as const)),
  texts: texts.filter(([host]) => isWithin(host, name)),
});
