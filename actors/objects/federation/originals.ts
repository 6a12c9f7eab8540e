// Whether a zone's objects of a spread namespace are originals: in the home zone, and in a former one until it has heard
// from its successor.

import { z } from 'zod';
import type { StoreView } from '../../../consensus/index.ts';
import { storeKey } from '../store/object-keys.ts';
import { spreadOf } from './charter.ts';
import { readOrigin } from './mirror-origins.ts';
import { namespaceReport, type NamespaceReport } from './namespace-reports.ts';
import { ORIGINALS_REPORT } from './record-prefixes.ts';

/**
 * A zone reports this from when it becomes the home zone until its objects have become mirrors. If it left the namespace
 * before, it would keep them as its own, and run its workloads a second time.
 */
export const originalsReport: NamespaceReport<{ readonly hasOriginals: true }> = namespaceReport(
  ORIGINALS_REPORT,
  z.object({ hasOriginals: z.literal(true) }),
);

export function hasOriginals(records: Pick<StoreView, 'get'>, namespace: string): boolean {
  const { isHome = false, self = '' } = spreadOf(records, namespace) ?? {};
  const key = storeKey({ kind: 'Namespace', namespace: '', name: namespace });
  const isOwn = records.get(key) !== undefined && readOrigin(records, key) === undefined;
  return isHome || (isOwn && originalsReport.read(records, self, namespace) !== undefined);
}
