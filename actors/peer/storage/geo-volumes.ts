// Wires the attacher of geo-replicated volumes, and decides which tree of a volume pods may write to.

import { createGeoAttacher, highestTerm } from '../../node/storage/geo/geo-attacher.ts';
import type { GeoVolumes } from '../../node/storage/geo/geo-attacher.ts';
import type { PeerPorts } from '../peer-ports.ts';

/** Undefined if the machine has no snapshot store. */
export function openGeoVolumes({ pods: { snapshotStore } }: PeerPorts): GeoVolumes | undefined {
  if (snapshotStore === undefined) return undefined;
  const writableTerm = highestTerm(snapshotStore);
  return {
    snapshots: snapshotStore,
    attacher: createGeoAttacher(snapshotStore, writableTerm),
    writableTerm,
  };
}
