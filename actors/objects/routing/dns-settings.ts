// The zone's DNS settings: custom host names, and domains that are forwarded to other resolvers. Pure.

import { z } from 'zod';
import { defineRecord, type RecordValue, type StoreView } from '../../../consensus/index.ts';
import { failed, ok, SkeinError, type Result } from '../../../runtime/index.ts';
import { canonicalAddress } from '../../values/cidr.ts';
import { isIpAddress } from '../../values/ip-addresses.ts';
import type { RecordRule } from '../store/proposed-writes.ts';
import { CLUSTER_DOMAIN } from './cluster-addresses.ts';

export const dnsSettingsKey = '/skein/dns-settings';
/** The API resource through which users change the settings. */
export const DNS_SETTINGS = 'dnssettings';
/** The domain that contains all names. */
export const ROOT_DOMAIN = '.';

const DNS_PORT = 53;
const LIMITS = {
  hosts: { entries: 1_000, values: 16 },
  forwards: { entries: 100, values: 3 },
} as const;

const entriesSchema = z.record(z.string(), z.array(z.string()));

const dnsSettingsSchema = z.object({
  /** By name, which may begin with `*.`: its addresses, or one other name for which it is an alias. */
  hosts: entriesSchema,
  /** By domain: its resolvers, as `ADDRESS` or `ADDRESS:PORT`. */
  forwards: entriesSchema,
});
export type DnsSettings = RecordValue<typeof dnsSettingsSchema>;

export const dnsSettingsRecord = defineRecord<Partial<DnsSettings>>(
  dnsSettingsKey,
  dnsSettingsSchema.partial() as z.ZodType<Partial<DnsSettings>>,
);

export const dnsSettings = (records: Pick<StoreView, 'get'>): DnsSettings => ({
  hosts: {},
  forwards: {},
  ...dnsSettingsRecord.read(records),
});

/** What users send: the entries to set. An empty list removes its entry. */
export const dnsSettingsChange = z.strictObject(dnsSettingsSchema.shape).partial();

/** Parses `192.0.2.1`, `192.0.2.1:8600`, `2001:db8::1` or `[2001:db8::1]:8600`. */
export function parseResolver(text: string): { readonly host: string; readonly port?: number } {
  const [, inBrackets, plain, port] = /^(?:\[(.+)\]|([^:]+)):(\d{1,5})$/.exec(text) ?? [];
  return port === undefined ? { host: text } : { host: (inBrackets ?? plain)!, port: Number(port) };
}

const normalName = (text: string): string => text.toLowerCase().replace(/(?<=.)\.$/, '');

/** A last label of digits is a mistyped address. */
const isName = (text: string): boolean =>
  text.length <= 253 &&
  text.split('.').every((label) => /^[\w-]{1,63}$/.test(label)) &&
  !/(^|\.)\d+$/.test(text);

function hostProblem(name: string, values: readonly string[]): string | undefined {
  if (!isName(name.replace(/^\*\./, ''))) {
    return 'is not a host name such as db.example.com or *.example.com';
  }
  if (values.length === 1 && isName(values[0]!)) {
    return values[0] === name ? 'cannot be an alias for itself' : undefined;
  }
  const wrong = values.find((value) => !isIpAddress(value));
  return wrong === undefined
    ? undefined
    : `needs IP addresses or one other name, not ${JSON.stringify(wrong)}`;
}

function forwardProblem(
  domain: string,
  servers: readonly string[],
  ownAddress: string,
): string | undefined {
  if (domain !== ROOT_DOMAIN && !isName(domain)) {
    return 'is not a domain such as corp.example.com, or . for all names';
  }
  for (const server of servers) {
    const { host, port = DNS_PORT } = parseResolver(server);
    if (!isIpAddress(host) || port < 1 || port > 65_535) {
      return `needs resolvers as ADDRESS or ADDRESS:PORT, not ${JSON.stringify(server)}`;
    }
    if (canonicalAddress(host) === ownAddress) {
      return `cannot be forwarded to ${server}, which is the cluster's own DNS server`;
    }
  }
  return undefined;
}

/** `ownAddress` is that of the cluster's DNS server. Errors: invalid. */
export function changedDnsSettings(
  old: DnsSettings,
  change: z.infer<typeof dnsSettingsChange>,
  ownAddress: string,
): Result<DnsSettings> {
  const next = { ...old };
  for (const field of ['hosts', 'forwards'] as const) {
    const refuse = (why: string): Result<never> =>
      failed(new SkeinError('invalid', `spec.${field}: ${why}`));
    const limits = LIMITS[field];
    const entries = new Map(Object.entries(old[field]));
    for (const [given, texts] of Object.entries(change[field] ?? {})) {
      const name = normalName(given);
      const values = [...new Set(texts.map(normalName))];
      const shown = JSON.stringify(given.slice(0, 300));
      if (values.length === 0) {
        entries.delete(name);
        continue;
      }
      if (`.${name}`.endsWith(`.${CLUSTER_DOMAIN}`)) {
        return refuse(`${shown} is in the cluster's own domain: create a Service instead`);
      }
      if (values.length > limits.values) {
        return refuse(`${shown} has ${values.length} values; ${limits.values} are allowed`);
      }
      const problem = (field === 'hosts' ? hostProblem : forwardProblem)(name, values, ownAddress);
      if (problem !== undefined) return refuse(`${shown} ${problem}`);
      entries.set(name, values);
    }
    if (entries.size > limits.entries) {
      return refuse(`there would be ${entries.size} entries; ${limits.entries} are allowed`);
    }
    next[field] = Object.fromEntries([...entries].sort(([a], [b]) => (a < b ? -1 : 1)));
  }
  return ok(next);
}

export const dnsSettingsRule: RecordRule = {
  prefix: dnsSettingsKey,
  refuse: (_record, { behalf }) =>
    behalf?.type === 'user' &&
    behalf.action.resource === DNS_SETTINGS &&
    behalf.action.verb === 'create'
      ? undefined
      : 'the DNS settings are changed through their resource',
};
