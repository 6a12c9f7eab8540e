// The acceptor's rule for a failover of geo-replicated volumes: the old writers must be provably fenced. Pure.

import {
  atRevision,
  prefixEnd,
  type Compare,
  type StoreView,
} from '../../../../consensus/index.ts';
import { hasReason } from '../../../../runtime/index.ts';
import { ownZone, type Charter } from '../../../objects/federation/charter.ts';
import { primaryIn } from '../../../objects/federation/primary-record.ts';
import { areWritersStopped } from '../../../objects/federation/move-phases.ts';
import { zonesPrefix } from '../../../objects/federation/record-prefixes.ts';

export const WRITER_RECORDS_PREFIX = `${zonesPrefix}writers/`;

/** The reason of a voter's refusal, and of the proposer's error, after which the proposer needs new evidence. */
export const NOT_FENCED = 'not-fenced';

export const isNotFenced = (refusal: {
  readonly why: string;
  readonly reason?: string | undefined;
}): boolean => hasReason(refusal, NOT_FENCED);

/** Each key below this prefix expires with one writer lease. */
export const writerLeasesPrefix = (namespace: string): string =>
  `${WRITER_RECORDS_PREFIX}${namespace}/leases/`;
/** Written with each new lease, so its revision shows whether a lease was granted after a given revision. */
export const writerGrantKey = (namespace: string): string =>
  `${WRITER_RECORDS_PREFIX}${namespace}/granted`;

export function hasWriterLease(view: Pick<StoreView, 'range'>, namespace: string): boolean {
  const prefix = writerLeasesPrefix(namespace);
  return view.range(prefix, prefixEnd(prefix), { limit: 1 }).kvs.length > 0;
}

/**
 * The comparisons under which this zone may accept the charter, or the reason why it may not. A failover names the
 * revision at which this zone had no writer lease. If none was granted since, the writers had stopped by then, which
 * also bounds the reported loss however late the proposal is completed.
 */
export function takeoverConditions(
  view: Pick<StoreView, 'get'>,
  base: Charter,
  next: Charter,
): readonly Compare[] | string {
  const compares: Compare[] = [];
  for (const namespace of Object.keys(base.namespaces)) {
    const before = primaryIn(base, namespace);
    const after = primaryIn(next, namespace);
    if (before === undefined || after === undefined || before.zone === after.zone) continue;
    // In a planned move, the final snapshots prove that the writers have stopped.
    if (after.takeover?.type === 'move' && areWritersStopped(before)) continue;
    const freeAt = new Map(Object.entries(after.takeover?.freeAt ?? {})).get(ownZone(view) ?? '');
    const key = writerGrantKey(namespace);
    const grantedAt = view.get(key)?.modRevision ?? 0;
    // A lease granted since then may still let a writer run. The comparison closes the race with a grant in progress.
    if (freeAt === undefined || grantedAt > freeAt) {
      return `the writers of namespace ${namespace} in zone ${before.zone} may still be running`;
    }
    compares.push(atRevision(key, grantedAt));
  }
  return compares;
}
