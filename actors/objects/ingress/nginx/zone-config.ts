// The zone's ingress settings, under the keys of ingress-nginx's ConfigMap: their record, validation and meaning. Pure.

import { z } from 'zod';
import { defineRecord, type StoreView } from '../../../../consensus/index.ts';
import type { RecordRule } from '../../store/proposed-writes.ts';
import type { ProxyOptions } from '../http-routes.ts';
import { AUTH_URL, LOCATION } from './auth-annotations.ts';
import { CONFIG_SUPPORT, DEFAULTED_ANNOTATIONS } from './config-support.ts';
import { headerSettings } from './header-annotations.ts';
import { findSupport } from './support.ts';
import { trafficSettings } from './traffic-annotations.ts';
import { bytesOf, createValueReader, definedOnly, HEADER_NAME, itemsOf } from './value-reader.ts';
import type { ValueReader } from './value-reader.ts';

export type IngressConfig = Readonly<Record<string, string>>;

export const INGRESS_SETTINGS = 'ingresssettings';
export const ingressConfigKey = '/skein/ingress/settings';
export const NO_CONFIG: IngressConfig = {};

const DEFAULT_HEADER_BYTES = 32 << 10;
const ZONE_HEADER_LIMIT_BYTES = 512 << 10;
/** Buffers have one size for all namespaces, so an annotation may raise it only this far. */
export const ANNOTATION_HEADER_LIMIT_BYTES = 128 << 10;
const TIMEOUT_LIMIT_SECONDS = 86_400;
const GZIP_TYPES =
  'text/css text/plain text/javascript text/xml application/javascript application/json application/xml image/svg+xml';

export const ingressConfigRecord = defineRecord<IngressConfig>(
  ingressConfigKey,
  z.record(z.string(), z.string()),
);

/** The same record gives the same object, so that parsed annotations stay cached. */
export const readIngressConfig = (records: Pick<StoreView, 'get'>): IngressConfig =>
  ingressConfigRecord.read(records) ?? NO_CONFIG;

export const ingressConfigRule: RecordRule = {
  prefix: ingressConfigKey,
  refuse: (_record, { behalf }) =>
    behalf?.type === 'user' &&
    behalf.action.resource === INGRESS_SETTINGS &&
    behalf.action.verb === 'create'
      ? undefined
      : 'the ingress settings are changed through their resource',
};

/**
 * The values that apply to an Ingress with these annotations. Settings that are not annotations get the prefix `zone:`,
 * which no annotation can have.
 */
export function annotationDefaults(
  config: IngressConfig,
  own: ReadonlyMap<string, string>,
): readonly (readonly [string, string])[] {
  const has = (name: string): boolean => (own.get(name)?.trim() ?? '') !== '';
  const hasOwnAuth = has('auth-url') || /^false$/i.test(own.get('enable-global-auth') ?? '');
  return Object.entries(config).flatMap(([key, value]) => {
    if (key.startsWith('global-auth-')) return hasOwnAuth ? [] : [[key.slice(7), value] as const];
    if (key === 'whitelist-source-range' && has('allowlist-source-range')) return [];
    return [[DEFAULTED_ANNOTATIONS.names.includes(key) ? key : `zone:${key}`, value] as const];
  });
}

function headerBytesOf({ text }: ValueReader): number {
  const limited = (bytes = NaN): number | undefined =>
    bytes <= ZONE_HEADER_LIMIT_BYTES ? bytes : undefined;
  const request = text('large-client-header-buffers', (value) => {
    const [count, size = ''] = value.split(' ');
    return limited(Number(count) * (bytesOf(size) ?? NaN));
  });
  const response = text('proxy-buffer-size', (value) => limited(bytesOf(value)));
  return Math.max(DEFAULT_HEADER_BYTES, request ?? 0, response ?? 0);
}

function hstsOf({ flag, count }: ValueReader): string | undefined {
  const parts = [
    `max-age=${count('hsts-max-age') ?? 31_536_000}`,
    ...(flag('hsts-include-subdomains') === false ? [] : ['includeSubDomains']),
    ...(flag('hsts-preload') === true ? ['preload'] : []),
  ];
  return flag('hsts') === true ? parts.join('; ') : undefined;
}

function readOptions(reader: ValueReader): ProxyOptions {
  const { flag, matching, ranges } = reader;
  const timeout = (name: string): number =>
    Math.min(reader.seconds(name) || 30, TIMEOUT_LIMIT_SECONDS);
  const trustsHeaders = flag('use-forwarded-headers') === true;
  const header = matching('forwarded-for-header', HEADER_NAME) ?? 'X-Forwarded-For';
  const protocols = matching('ssl-protocols', /^(TLSv1\.[23] ?)+$/) ?? 'TLSv1.2 TLSv1.3';
  const gzipTypes = matching('gzip-types', /^(\*|([\w.+-]+\/[\w.+-]+ ?){1,50})$/) ?? GZIP_TYPES;
  return {
    trustedSources: ranges('proxy-real-ip-cidr'),
    trustsHeaders,
    usesProxyProtocol: flag('use-proxy-protocol') === true,
    appendsForwardedFor: flag('compute-full-forwarded-for') === true,
    generatesRequestId: flag('generate-request-id') !== false,
    hasAccessLog: flag('disable-access-log') !== true,
    usesHttp2: flag('use-http2') !== false,
    headerBytes: headerBytesOf(reader),
    keepAliveSeconds: timeout('keep-alive'),
    headerSeconds: timeout('client-header-timeout'),
    tlsVersions: itemsOf(protocols).toSorted(),
    blockedSources: ranges('block-cidrs'),
    hiddenHeaders: itemsOf(matching('hide-headers', /^[\w, -]+$/) ?? ''),
    ...definedOnly({
      clientHeader: flag('enable-real-ip') === true || trustsHeaders ? header : undefined,
      hsts: hstsOf(reader),
      ciphers: matching('ssl-ciphers', /^[\w!+@=:-]+$/),
      gzipTypes: flag('use-gzip') === true ? `text/html ${gzipTypes}` : undefined,
    }),
  };
}

export const proxyOptionsOf = (config: IngressConfig): ProxyOptions =>
  readOptions(createValueReader(new Map(Object.entries(config))));

/** Why these settings cannot be stored. */
export function configProblems(config: IngressConfig): readonly string[] {
  const keyProblems = Object.entries(config).flatMap(([key, value]) => {
    const row = findSupport(CONFIG_SUPPORT, key);
    if (row === undefined) return `${key} is not a setting of ingress-nginx`;
    const isRefused = row.support === 'refused' && !['', 'false'].includes(value.trim());
    return isRefused ? `${key} is not supported: ${row.note}` : [];
  });
  const reader = createValueReader(new Map(Object.entries(config)));
  const { trustedSources, clientHeader, usesProxyProtocol } = readOptions(reader);
  if ((clientHeader !== undefined || usesProxyProtocol) && trustedSources.length === 0) {
    keyProblems.push('set proxy-real-ip-cidr to the addresses of your load balancers, too');
  }
  reader.template('global-auth-url', AUTH_URL);
  reader.template('global-auth-signin', LOCATION);
  reader.template('global-auth-request-redirect');
  reader.matching('global-auth-method', /^[A-Z]{3,7}$/);
  reader.matching('global-auth-signin-redirect-param', HEADER_NAME);
  reader.matching('global-auth-response-headers', /^[\w, -]+$/);
  ['ssl-redirect', 'force-ssl-redirect', 'global-auth-always-set-cookie'].forEach(reader.flag);
  for (const key of ['add-headers', 'proxy-set-headers']) {
    reader.matching(key, /^[a-z\d-]+\/[a-z\d.-]+$/);
  }
  const entries = annotationDefaults(config, new Map());
  // The ConfigMaps with headers may be created later.
  const defaults = createValueReader(new Map(entries.filter(([key]) => !key.endsWith('-headers'))));
  trafficSettings(defaults);
  const unused = (): undefined => undefined;
  const context = { view: { get: unused }, namespace: '', isOfZone: () => true, note: unused };
  headerSettings({ ...context, reader: defaults });
  const invalid = [...reader.invalid.values(), ...defaults.invalid.values()];
  return [...keyProblems, ...invalid.map((message) => message.replace(/^zone:/, ''))];
}
