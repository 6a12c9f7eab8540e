// Unreserved CPU capacity, in this zone and in others.

import type { StoreView } from '../../../../consensus/index.ts';
import type { FederationLinks } from '../../../../mesh/index.ts';
import { nodeAllocatable } from '../../../kinds/core/node-status.ts';
import {
  allocated,
  allocationKey,
  readAllocation,
} from '../../../objects/scheduling/allocation.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { ownZone } from '../../../objects/federation/charter.ts';

type Records = Pick<StoreView, 'get'>;

/** This zone's unreserved CPU, in millicores. */
export const freeMillis = (view: ObjectView, records: Records): number =>
  view
    .list('Node')
    .map((node) => {
      const held = allocated(readAllocation(records.get(allocationKey(node.metadata.name))));
      return Math.max(0, nodeAllocatable(node).cpuMillis - held.cpuMillis);
    })
    .reduce((sum, free) => sum + free, 0);

/** The free capacity that each zone has reported; undefined for a zone that has not reported. */
export const freeCapacity =
  (view: ObjectView, records: Records, links: Pick<FederationLinks, 'zones'>) =>
  (zone: string): number | undefined =>
    zone === ownZone(records)
      ? freeMillis(view, records)
      : links.zones().find(({ name }) => name === zone)?.report?.freeCpuMillis;
