// The records in which each zone reports whether it has a volume for a claim of a spread namespace.
//
//   /skein/zones/counts/paris/shop/claims/data    {"created":"…","hasVolume":true}

import { z } from 'zod';
import {
  defineRecords,
  prefixEnd,
  watchAlways,
  type RecordValue,
  type Store,
  type StoreView,
} from '../../../consensus/index.ts';
import type { KubernetesObject, Stored } from '../../kinds/kinds.ts';
import { controllerOf } from '../../kinds/meta/meta.ts';
import { SELECTED_NODE } from '../storage/volume-claims.ts';
import { charterKey } from './charter.ts';
import { countsPrefix } from './zone-records.ts';
import { ALL_COUNTS_PREFIX, zonesPrefix } from './record-prefixes.ts';

type Claim = Stored<'PersistentVolumeClaim'>;
type Records = Pick<StoreView, 'get' | 'range'>;

const volumeReportSchema = z.object({
  /** The claim's creation timestamp. */
  created: z.string(),
  hasVolume: z.boolean(),
  /** The zone is the claim's primary zone. */
  isReplicated: z.literal(true).exactOptional(),
  /**
   * For a claim without a volume: a volume of the primary record that the zone has, or '' if there is none. A zone that
   * knows the record leaves new volumes to the primary zone.
   */
  knownVolume: z.string().exactOptional(),
});
export type VolumeReport = RecordValue<typeof volumeReportSchema>;

const reportRecords = defineRecords<VolumeReport>(ALL_COUNTS_PREFIX, volumeReportSchema, {
  ifInvalid: 'absent',
});

const CLAIM_RECORD =
  /^(?:counts\/[^/]+\/([^/]+)\/claims|(?:shares|late\/registry\/persistentvolumeclaims)\/([^/]+))\//;

export const reportsPrefix = (zone: string, namespace: string): string =>
  `${countsPrefix(zone)}${namespace}/claims/`;

/** The claim of a generic ephemeral volume ends with its pod, so it pins no workload to a zone. */
export const isEphemeral = (claim: KubernetesObject): boolean =>
  controllerOf(claim)?.kind === 'Pod';

/** A volume that is being provisioned counts, too. */
export const hasVolume = ({ spec, metadata }: Claim): boolean =>
  (spec?.volumeName ?? '') !== '' || metadata.annotations?.[SELECTED_NODE] !== undefined;

/**
 * Distinguishes a claim from an earlier claim of the same name. The uid cannot, because a zone that has adopted a claim
 * keeps its own uid.
 */
export const creationOf = ({ metadata }: Claim): string => metadata.creationTimestamp ?? '';

/** The zones from which this zone has counts, including zones that were removed from the charter. */
function reportingZones(records: Records): readonly string[] {
  const zones: string[] = [];
  const end = prefixEnd(ALL_COUNTS_PREFIX);
  for (let from = ALL_COUNTS_PREFIX; ; from = prefixEnd(countsPrefix(zones.at(-1)!))) {
    const [next] = records.range(from, end, { limit: 1 }).kvs;
    if (next === undefined) return zones;
    zones.push(next.key.slice(ALL_COUNTS_PREFIX.length).split('/')[0]!);
  }
}

/** A zone's reports about a namespace, by the name of the claim. */
export const volumeReportsOf = (
  records: Records,
  zone: string,
  namespace: string,
): ReadonlyMap<string, VolumeReport> => reportRecords.list(records, `${zone}/${namespace}/claims/`);

export const volumeReportOf = (
  records: Pick<StoreView, 'get'>,
  zone: string,
  namespace: string,
  name: string,
): VolumeReport | undefined =>
  reportRecords.at(`${zone}/${namespace}/claims/${name}`).read(records);

/** The reports about the claim with this name, by zone. */
export const volumeReports = (
  records: Records,
  namespace: string,
  name: string,
): ReadonlyMap<string, VolumeReport> =>
  new Map(
    reportingZones(records).flatMap((zone) => {
      const report = volumeReportOf(records, zone, namespace, name);
      return report === undefined ? [] : [[zone, report]];
    }),
  );

/**
 * Reports the namespace of each changed volume report, replica distribution or unreplicated write of a claim; reports
 * undefined if any namespace may be affected.
 */
export function watchClaimRecords(
  store: Pick<Store, 'view' | 'watch'>,
  changed: (namespace: string | undefined) => void,
): () => void {
  return watchAlways(store, zonesPrefix, prefixEnd(zonesPrefix), {
    events: (events) => {
      for (const { kv } of events) {
        const [, ofReport, ofOther] = CLAIM_RECORD.exec(kv.key.slice(zonesPrefix.length)) ?? [];
        const namespace = ofReport ?? ofOther;
        if (namespace !== undefined || kv.key === charterKey) changed(namespace);
      }
    },
    skipped: () => changed(undefined),
  });
}
