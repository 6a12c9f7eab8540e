// Opens a peer's federation links, to the zones that the charter lists.

import { levelOf, OLDEST_LEVEL, watchKey, type Store } from '../../../consensus/index.ts';
import { createFederationLinks, ownZoneReport, standaloneLinks } from '../../../mesh/index.ts';
import type {
  KnownZone,
  Mesh,
  OwnState,
  FederationLinks,
  ZoneStatusReport,
} from '../../../mesh/index.ts';
import { charterKey, charterOf, ownZone, ownZoneKey } from '../../objects/federation/charter.ts';
import { progressRecord } from '../../objects/upgrade/maintenance.ts';
import type { PeerPorts } from '../peer-ports.ts';

/** A leader that has not heard from a quorum for this long counts as having none. */
const QUORUM_AGE_MS = 10_000;

export function openFederationLinks(
  {
    mesh: { guests, federation },
    clock,
    random,
    log,
  }: Pick<PeerPorts, 'mesh' | 'clock' | 'random' | 'log'>,
  mesh: Mesh,
  store: Store,
): FederationLinks & { readonly stop: () => void } {
  if (guests === undefined) return standaloneLinks;
  const { view } = store;
  return createFederationLinks({
    ...federation,
    guests,
    mesh,
    oldestLevel: OLDEST_LEVEL,
    clock,
    random,
    log: log.child({ part: 'ties' }),
    others: () => {
      const self = ownZone(view);
      return Object.entries(charterOf(view)?.zones ?? {})
        .filter(([name]) => name !== self)
        .map(([name, { cluster, membershipKey, next, addresses }]): KnownZone => ({
          name,
          cluster,
          membershipKeys: [membershipKey, ...(next === undefined ? [] : [next.membershipKey])].map(
            (key) => Buffer.from(key, 'base64'),
          ),
          addresses,
        }));
    },
    onOthers: (changed) => {
      const stops = [charterKey, ownZoneKey].map((key) => watchKey(store, key, changed));
      // Only voters dial other zones, and a peer that has just started does not know yet whether it is a voter.
      stops.push(store.onStatus(changed));
      return () => stops.forEach((stop) => stop());
    },
    own: () => (ownZone(view) === undefined ? undefined : ownState(store, '')),
  });
}

/** `name` is the zone's name to use while the zone has no charter. */
function ownState(store: Store, name: string): OwnState {
  const { view } = store;
  const { leader, voters, staleMs } = store.status();
  const upgrade = progressRecord.read(view);
  const { version = 0, recoveries } = charterOf(view) ?? {};
  return {
    zone: ownZone(view) ?? name,
    charter: version,
    ...(recoveries !== undefined && { recoveries }),
    level: levelOf(view),
    hasQuorum: leader !== undefined && staleMs < QUORUM_AGE_MS,
    voters,
    ...(upgrade?.isComplete === true && { upgraded: upgrade.id }),
  };
}

export const zoneStatusOf = (
  mesh: Pick<Mesh, 'members'>,
  store: Store,
  name: string,
): ZoneStatusReport => ownZoneReport(mesh.members(), ownState(store, name));
