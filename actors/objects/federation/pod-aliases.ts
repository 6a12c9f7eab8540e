// Pod aliases: the addresses in this zone's Service range that stand for single pods of other zones. Pure.
//
//   /skein/zones/aliases/shop/db    {"uid":"…","aliases":[{"zone":"paris","pod":"db-0","addresses":["10.97.3.8"],…}]}
//
// Pod ranges of zones may overlap, so DNS answers with an alias, and the userspace proxy forwards its connections.

import type { KeyValue, StoreView } from '../../../consensus/index.ts';
import type { RecordRule } from '../store/proposed-writes.ts';
import { zonesPrefix } from './charter.ts';
import type { ReachablePort } from './endpoint-reports.ts';

/** The duty that reports this zone's endpoints, and allocates aliases for those of other zones. */
export const SERVING_DUTY = 'zone-serving';

export interface PodAlias {
  readonly zone: string;
  readonly pod: string;
  readonly hostname?: string | undefined;
  readonly isReady: boolean;
  /** One address for each IP family of the Service. */
  readonly addresses: readonly string[];
  readonly ports: readonly ReachablePort[];
}

export interface ServiceAliases {
  /** The uid of the Service, which holds the addresses like cluster IPs. */
  readonly uid: string;
  readonly aliases: readonly PodAlias[];
}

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

const parsed = new WeakMap<KeyValue, ServiceAliases>();

export function parseAliases(kv: KeyValue): ServiceAliases {
  const record = parsed.get(kv) ?? (JSON.parse(kv.value) as ServiceAliases);
  parsed.set(kv, record);
  return record;
}

export function aliasesOf(
  records: Pick<StoreView, 'get'>,
  namespace: string,
  service: string,
): ServiceAliases | undefined {
  const kv = records.get(aliasesKey(namespace, service));
  return kv && parseAliases(kv);
}
