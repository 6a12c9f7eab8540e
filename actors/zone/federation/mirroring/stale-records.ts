// Finds the records about namespaces that are no longer shared, and about zones that no longer have a namespace. Pure.
//
// Their keys are names, so they would otherwise apply to a namespace that is shared again later.

import type { StoreView } from '../../../../consensus/index.ts';
import {
  syncedNamespacesOf,
  syncedNamespacesPrefix,
} from '../../../objects/federation/mirror-cursors.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { charterOf, ownZone, isSpreadTo, spreadOf } from '../../../objects/federation/charter.ts';
import { DELETIONS_LIMIT } from '../../../objects/federation/deletion-records.ts';
import { parseStoreKey } from '../../../objects/store/object-keys.ts';
import { parseAssignmentKey, wasPassedOn } from '../../../objects/federation/job-assignments.ts';
import {
  isWrittenSinceTakeover,
  successorWritesPrefix,
} from '../../../objects/federation/successor-writes.ts';
import { reportsPrefix } from '../../../objects/federation/volume-reports.ts';
import { distributionPrefix } from '../../../objects/federation/zone-records.ts';
import {
  ALL_COUNTS_PREFIX,
  deletionsPrefix,
  takenPrefix,
} from '../../../objects/federation/record-prefixes.ts';
import type { Change } from './change-stream.ts';
import { acceptedPrefix, conflictsPrefix, needsPrefix } from './mirror-conflict.ts';
import { rangeOf } from './published-keys.ts';

/** Key prefixes whose next path segment is a namespace. */
const BY_NAMESPACE = [distributionPrefix, takenPrefix, acceptedPrefix, deletionsPrefix];
/** Key prefixes whose next path segments are a zone and a namespace. */
const BY_ZONE = [ALL_COUNTS_PREFIX, conflictsPrefix, needsPrefix];

export function staleRecords(view: ObjectView, records: StoreView): readonly Change[] {
  const { zones = {} } = charterOf(records) ?? {};
  const self = ownZone(records) ?? '';
  const under = (prefix: string): readonly { key: string; path: string[] }[] =>
    rangeOf(records, prefix).map(({ key }) => ({ key, path: key.slice(prefix.length).split('/') }));
  /**
   * The volume reports of a removed zone are kept, so that workloads do not start elsewhere without that zone's data.
   */
  const isLastReport = (key: string, zone: string, namespace: string): boolean =>
    key.startsWith(reportsPrefix(zone, namespace)) &&
    !(Object.hasOwn(zones, zone) && Object.hasOwn(zones, self)) &&
    view.get('Namespace', '', namespace) !== undefined;
  /** This zone must not forget that another zone runs a workload which it still has. */
  const isPassedOn = (key: string, zone: string): boolean => {
    const about = zone === self ? parseAssignmentKey(key) : undefined;
    const workload = about && view.get(about.kind, about.namespace, about.name);
    return workload !== undefined && wasPassedOn(records, about!.kind, workload);
  };
  const isObsoleteWrite = ({ path }: { path: string[] }): boolean => {
    const at = `/${path.slice(1).join('/')}`;
    const key = parseStoreKey(at);
    return (
      key === undefined || records.get(at) === undefined || !isWrittenSinceTakeover(records, key)
    );
  };
  const stale = [
    ...under(successorWritesPrefix).filter(isObsoleteWrite),
    ...BY_NAMESPACE.flatMap(under).filter(({ path }) => spreadOf(records, path[0]!) === undefined),
    ...BY_ZONE.flatMap(under).filter(
      ({ key, path: [zone = '', namespace = ''] }) =>
        !isSpreadTo(records, namespace, zone) &&
        !isLastReport(key, zone, namespace) &&
        !isPassedOn(key, zone),
    ),
  ];
  const synced = under(syncedNamespacesPrefix).flatMap(
    ({ key, path: [zone = ''] }): readonly Change[] => {
      const all = Object.entries(syncedNamespacesOf(records, zone));
      const shared = all.filter(([namespace]) => isSpreadTo(records, namespace, zone));
      const value = JSON.stringify(Object.fromEntries(shared));
      return shared.length === all.length ? [] : [{ key, revision: 0, value }];
    },
  );
  return [...synced, ...stale.map(({ key }) => ({ key, revision: 0 }))];
}

/** The oldest deletion records beyond the limit of each namespace. Those of Jobs go first, as Jobs come and go. */
export function surplusDeletions(records: StoreView): readonly Change[] {
  return Object.keys(charterOf(records)?.namespaces ?? {}).flatMap((namespace) => {
    const prefix = `${deletionsPrefix}${namespace}`;
    const all = rangeOf(records, `${prefix}/`);
    if (all.length <= DELETIONS_LIMIT) return [];
    const rank = (key: string): number =>
      parseStoreKey(key.slice(prefix.length))?.kind === 'Job' ? 0 : 1;
    return all
      .toSorted((a, b) => rank(a.key) - rank(b.key) || a.modRevision - b.modRevision)
      .slice(0, all.length - DELETIONS_LIMIT)
      .map(({ key }) => ({ key, revision: 0 }));
  });
}
