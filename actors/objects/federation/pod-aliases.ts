// Pod aliases: the addresses in this zone's Service range that stand for single pods of other zones. Pure.
//
//   /skein/zones/aliases/shop/db    {"uid":"…","aliases":[{"zone":"paris","pod":"db-0","addresses":["10.97.3.8"],…}]}
//
// Pod ranges of zones may overlap, so DNS answers with an alias, and the userspace proxy forwards its connections.

import { z } from 'zod';
import { defineRecords, type RecordValue, type StoreView } from '../../../consensus/index.ts';
import { isObject } from '../../../runtime/index.ts';
import type { RecordRule } from '../store/proposed-writes.ts';
import type { ReachablePort } from './endpoint-reports.ts';
import { zonesPrefix } from './record-prefixes.ts';

/** The duty that reports this zone's endpoints, and allocates aliases for those of other zones. */
export const SERVING_DUTY = 'zone-serving';

const podAliasSchema = z.object({
  zone: z.string(),
  pod: z.string(),
  hostname: z.string().optional(),
  isReady: z.boolean(),
  /** One address for each IP family of the Service. */
  addresses: z.array(z.string()),
  ports: z.array(z.custom<ReachablePort>(isObject)),
});
export type PodAlias = RecordValue<typeof podAliasSchema>;

const serviceAliasesSchema = z.object({
  /** The uid of the Service, which holds the addresses like cluster IPs. */
  uid: z.string(),
  aliases: z.array(podAliasSchema),
});
export type ServiceAliases = RecordValue<typeof serviceAliasesSchema>;

export const aliasesPrefix = `${zonesPrefix}aliases/`;
export const aliasesKey = (namespace: string, service: string): string =>
  `${aliasesPrefix}${namespace}/${service}`;

const SERVICE_RECORD = /^(?:counts\/[^/]+\/([^/]+)\/services|aliases\/([^/]+))\/([^/]+)$/;

/** The Service, as NAMESPACE/NAME, whose aliases or endpoint report a federation record contains. */
export function serviceOfRecord(key: string): string | undefined {
  const [, ofReport, ofAliases, name] = SERVICE_RECORD.exec(key.slice(zonesPrefix.length)) ?? [];
  return name && `${ofReport ?? ofAliases}/${name}`;
}

export const aliasesRule: RecordRule = {
  prefix: aliasesPrefix,
  refuse: (_record, { behalf }) =>
    behalf?.type === 'duty' && behalf.duty === SERVING_DUTY
      ? undefined
      : `only the duty ${SERVING_DUTY} may write it`,
};

export const aliasRecords = defineRecords<ServiceAliases>(aliasesPrefix, serviceAliasesSchema);

export const aliasesOf = (
  records: Pick<StoreView, 'get'>,
  namespace: string,
  service: string,
): ServiceAliases | undefined => aliasRecords.at(`${namespace}/${service}`).read(records);
