// Reads the ingress-nginx annotations of an Ingress, with the zone's settings as their defaults. Pure.

import type { KindId, Stored } from '../../../kinds/kinds.ts';
import type { ObjectView } from '../../objects.ts';
import type { ClientCertificates, RouteSettings } from '../route-settings.ts';
import { ANNOTATION_SUPPORT } from './annotation-support.ts';
import { authSettings, clientCertificatesOf } from './auth-annotations.ts';
import { headerSettings } from './header-annotations.ts';
import type { AnnotationContext } from './references.ts';
import { findSupport } from './support.ts';
import { balancingSettings, canaryRulesOf, trafficSettings } from './traffic-annotations.ts';
import type { CanaryRules } from './traffic-annotations.ts';
import { NGINX_PREFIX, unsupportedGuards } from './unsupported-restrictions.ts';
import { bytesOf, createValueReader, definedOnly } from './value-reader.ts';
import { variablesIn } from './variables.ts';
import { annotationDefaults, type IngressConfig } from './zone-config.ts';

export interface AnnotatedSettings {
  /** The settings for all routes of the Ingress. */
  readonly settings: RouteSettings;
  /** The variables that the settings use. */
  readonly variables: readonly string[];
  /** Whether the paths of the Ingress's hosts are regular expressions. */
  readonly hasPatterns?: boolean;
  /** `rewrite-target` as it was written. */
  readonly rewriteTarget?: string;
  readonly canary?: CanaryRules;
  readonly aliases?: readonly string[];
  readonly redirectsWww?: boolean;
  readonly isPassthrough?: boolean;
  readonly clientCertificates?: ClientCertificates;
  /** The Service that answers while a backend has no ready pod. */
  readonly defaultService?: string;
  /** The size of response headers that the Ingress asks for. */
  readonly headerBytes?: number;
  /** Messages about annotations that have no effect, with the reason. */
  readonly idle: readonly string[];
  /** Access restrictions that cannot be enforced. If there are any, the routes deny all requests. */
  readonly missingGuards: readonly string[];
}

/** Ignoring an invalid value of these annotations would serve more, or something else, than the owner intends. */
const RESTRICTIONS =
  /-source-range$|^(permanent|temporal)-redirect$|^(rewrite-target|upstream-vhost|x-forwarded-prefix|backend-protocol)$|^limit-(rps|rpm|connections)$|^auth-(?!realm)|^proxy-ssl-/;
const ALIAS = /^(\*\.)?[a-z\d]([a-z\d.-]{0,250}[a-z\d])?$/;
const ALIASES_LIMIT = 100;

type View = Pick<ObjectView, 'get'>;

interface CacheEntry {
  readonly config: IngressConfig;
  /** The objects that the annotations refer to, as they were read. */
  readonly inputs: readonly (readonly [KindId, string, string, unknown])[];
  readonly annotated: AnnotatedSettings;
}

/** Stored objects never change, so an Ingress is parsed again only when one of its inputs has changed. */
const cache = new WeakMap<object, CacheEntry>();

export function readAnnotations(
  ingress: Stored<'Ingress'>,
  view: View,
  config: IngressConfig,
): AnnotatedSettings {
  const known = cache.get(ingress);
  const isCurrent = ([kind, namespace, name, object]: CacheEntry['inputs'][number]): boolean =>
    view.get(kind, namespace, name) === object;
  if (known?.config === config && known.inputs.every(isCurrent)) return known.annotated;
  const inputs: CacheEntry['inputs'][number][] = [];
  const get: View['get'] = (kind, namespace, name) => {
    const object = view.get(kind, namespace, name);
    inputs.push([kind, namespace, name, object]);
    return object;
  };
  const annotated = parseAnnotations(ingress, { get }, config);
  cache.set(ingress, { config, inputs, annotated });
  return annotated;
}

function parseAnnotations(
  { metadata }: Stored<'Ingress'>,
  view: View,
  config: IngressConfig,
): AnnotatedSettings {
  const { namespace, annotations = {} } = metadata;
  const own = new Map(
    Object.entries(annotations)
      .filter(([name]) => name.startsWith(NGINX_PREFIX))
      .map(([name, value]) => [name.slice(NGINX_PREFIX.length), value]),
  );
  const reader = createValueReader(new Map([...annotationDefaults(config, own), ...own]));
  const notes: string[] = [];
  const context: AnnotationContext = {
    reader,
    view,
    namespace,
    isOfZone: (name) => !own.has(name),
    note: (message) => void notes.push(message),
  };
  // An invalid value counts as true, which is the more restrictive choice.
  const isCanary = reader.flag('canary') ?? reader.invalid.has('canary');
  const read = isCanary
    ? { settings: balancingSettings(reader), canary: canaryRulesOf(reader) }
    : mainSettings(context, annotations['kubernetes.io/ingress.allow-http']);
  const invalid = [...reader.invalid];
  const unsupported = isCanary ? [] : unsupportedGuards(annotations);
  const missingGuards = [
    ...unsupported,
    ...invalid.filter(([name]) => RESTRICTIONS.test(name)).map(([, message]) => message),
  ];
  const unread = [...own.keys()].filter(
    (name) => !reader.asked.has(name) && !unsupported.includes(name),
  );
  return {
    ...read,
    settings: missingGuards.length > 0 ? { answer: 503 } : read.settings,
    variables: variablesIn(read.settings),
    missingGuards,
    idle: [
      ...invalid.filter(([name]) => !RESTRICTIONS.test(name)).map(([, message]) => message),
      ...notes,
      ...unread.map((name) => describeUnread(name, isCanary)),
    ].map((message) => message.replace(/^zone:/, "the zone's ")),
  };
}

function describeUnread(name: string, isCanary: boolean): string {
  const row = findSupport(ANNOTATION_SUPPORT, name);
  if (row === undefined) return `${name} is not an annotation of ingress-nginx`;
  if (row.support !== 'works') return `${name} has no effect: ${row.note}`;
  return isCanary
    ? `${name} has no effect: a canary takes it from the main Ingress`
    : `${name} has no effect without the annotation that it qualifies`;
}

function mainSettings(
  context: AnnotationContext,
  allowHttp = '',
): Omit<AnnotatedSettings, 'variables' | 'idle' | 'missingGuards'> {
  const { flag, invalid, list, matching, raw, reject, text } = context.reader;
  const isPassthrough = flag('ssl-passthrough');
  const forcesTls = [
    flag('force-ssl-redirect') ?? invalid.has('force-ssl-redirect'),
    isPassthrough,
    /^(false|f|0)$/i.test(allowHttp.trim()),
  ].includes(true);
  const allowsHttp = flag('ssl-redirect') === false;
  const rewriteTarget = raw('rewrite-target')?.trim() || undefined;
  const named = list('server-alias').map((alias) => alias.toLowerCase());
  const aliases = named.filter((alias) => ALIAS.test(alias)).slice(0, ALIASES_LIMIT);
  if (aliases.length < named.length) {
    reject('server-alias', `takes at most ${ALIASES_LIMIT} host names, and no regular expressions`);
  }
  // `annotationDefaults` has evaluated this annotation.
  flag('enable-global-auth');
  return {
    settings: {
      ...trafficSettings(context.reader),
      ...headerSettings(context),
      ...authSettings(context),
      ...((forcesTls || allowsHttp) && { isTlsOnly: forcesTls }),
    },
    hasPatterns: flag('use-regex') === true || rewriteTarget !== undefined,
    aliases,
    ...definedOnly({
      rewriteTarget,
      isPassthrough,
      redirectsWww: flag('from-to-www-redirect'),
      clientCertificates: clientCertificatesOf(context),
      defaultService: matching('default-backend', /^[a-z\d-]{1,63}$/),
      headerBytes: text('proxy-buffer-size', bytesOf),
    }),
  };
}
