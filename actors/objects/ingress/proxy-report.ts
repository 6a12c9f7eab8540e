// The report on the proxy's configuration for `skein doctor`. Pure.

import type { StoreView } from '../../../consensus/index.ts';
import type { ObjectView } from '../objects.ts';
import type { NamespaceUsage } from './budget.ts';
import { readClaimRecords } from './claims.ts';
import { ownerName } from './http-routes.ts';
import { readIngressConfig } from './nginx/zone-config.ts';
import { readRejections } from './rejections.ts';
import { readReservations } from './reservations.ts';
import { proxyUsage } from './route-table.ts';

export interface ProxyReport {
  readonly usage: readonly NamespaceUsage[];
  /** The names of the objects whose configuration HAProxy partly rejects. */
  readonly rejected: readonly string[];
  readonly invalidReservations: readonly string[];
}

export const proxyReport = (view: ObjectView, records: StoreView): ProxyReport => ({
  usage: proxyUsage(view, readClaimRecords(records), readIngressConfig(records)),
  rejected: [...new Set(readRejections(view).map(({ owner }) => ownerName(owner)))],
  invalidReservations: readReservations(view).invalid,
});
