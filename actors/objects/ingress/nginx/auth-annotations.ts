// Reads the annotations for authentication: basic, external, client certificates, and TLS to the pods. Pure.

import { authorityOf, pemOf } from '../certificates.ts';
import type { HttpBackend } from '../http-routes.ts';
import type {
  BackendTls,
  BasicAuth,
  ClientCertificates,
  ExternalAuth,
  RouteSettings,
} from '../route-settings.ts';
import { hostBackend } from '../service-backends.ts';
import { configMapHeaders, snippetHeaders } from './header-annotations.ts';
import { parsePasswords, PASSWORD_RULE } from './passwords.ts';
import { decodeValue, referredObject, type AnnotationContext } from './references.ts';
import { definedOnly, HEADER_NAME, itemsOf } from './value-reader.ts';
import { parseTemplate, type Template } from './variables.ts';

/** An absolute URL or a path, either of which may begin with a variable. */
export const LOCATION = /^(https?:\/\/|\/|\$)\S*$/;
export const AUTH_URL =
  /^(https?|\$scheme):\/\/([\w.-]{1,253}|\$(?:host|http_host|best_http_host|server_name))(?::(\d{1,5}))?([/?$]\S{0,4000})?$/;
const PORT_LIMIT = 65_535;

function basicAuthOf(context: AnnotationContext): BasicAuth | undefined {
  const { reader, namespace, note } = context;
  const type = reader.matching('auth-type', /^(basic|digest)$/i)?.toLowerCase();
  if (type === 'digest') return reader.reject('auth-type', 'digest is not supported: use basic');
  if (type === undefined) return undefined;
  const isMap = reader.matching('auth-secret-type', /^auth-(file|map)$/) === 'auth-map';
  const realm = reader.matching('auth-realm', /^.{1,200}$/) ?? 'Authentication Required';
  const data = referredObject(context, 'Secret', 'auth-secret')?.data;
  if (data === undefined || (!isMap && data['auth'] === undefined)) {
    if (reader.invalid.has('auth-secret')) return undefined;
    return reader.reject('auth-secret', 'must name a Secret with the key auth');
  }
  const { users, unusable } = parsePasswords(
    isMap
      ? Object.entries(data).map(([user, hash]) => `${user}:${decodeValue(hash)}`)
      : decodeValue(data['auth']).split('\n'),
  );
  if (unusable > 0) note(`auth-secret: ${unusable} users cannot log in: use ${PASSWORD_RULE}`);
  return { realm, users, namespace };
}

/** The sign-in page gets the original URL in a query parameter, unless the annotation has that parameter already. */
function signInOf({ reader }: AnnotationContext): Template | undefined {
  const parameter = reader.matching('auth-signin-redirect-param', HEADER_NAME) ?? 'rd';
  return reader.text('auth-signin', (url) => {
    if (!LOCATION.test(url) || url.length > 4_000) return undefined;
    if (new RegExp(`[?&]${parameter}=`).test(url)) return parseTemplate(url);
    const separator = url.includes('?') ? '&' : '?';
    return parseTemplate(`${url}${separator}${parameter}=$scheme://$http_host$escaped_request_uri`);
  });
}

function externalAuthOf(context: AnnotationContext): ExternalAuth | undefined {
  const { reader, view, namespace, isOfZone } = context;
  const url = reader.text('auth-url', (value) => {
    const [, scheme, host = '', port, rest = ''] = AUTH_URL.exec(value) ?? [];
    const path = parseTemplate(/^[/$]/.test(rest) ? rest : `/${rest}`);
    const number = Number(port ?? (scheme === 'http' ? 80 : 443));
    const isValid = scheme !== undefined && number > 0 && number <= PORT_LIMIT;
    return isValid && path ? { isTls: scheme !== 'http', host, port: number, path } : undefined;
  });
  if (url === undefined) return undefined;
  const { host, port, path, isTls } = url;
  const found = host.startsWith('$') ? undefined : hostBackend(view, namespace, host, port);
  if (found !== undefined && 'problem' in found) {
    return reader.reject('auth-url', `cannot be reached: ${found.problem}`);
  }
  // The zone's own authentication server is not subject to the network policies of this namespace.
  const client = isOfZone('auth-url') ? undefined : namespace;
  const backend = found && (definedOnly({ ...found, client, isAuthServer: true }) as HttpBackend);
  const returnTo = reader.template('auth-request-redirect') ?? [{ variable: 'request_uri' }];
  const names = (value: string): readonly string[] | undefined =>
    itemsOf(value).every((name) => HEADER_NAME.test(name)) ? itemsOf(value) : undefined;
  return {
    path,
    method: reader.matching('auth-method', /^[A-Z]{3,7}$/) ?? 'GET',
    requestHeaders: [
      { type: 'set', name: 'X-Auth-Request-Redirect', value: returnTo },
      ...configMapHeaders(context, 'auth-proxy-set-headers'),
      ...snippetHeaders(context, 'auth-snippet').request,
    ],
    responseHeaders: reader.text('auth-response-headers', names) ?? [],
    alwaysSetsCookie: reader.flag('auth-always-set-cookie') === true,
    ...definedOnly({ server: backend && { backend, host, isTls }, signIn: signInOf(context) }),
  };
}

/** The certificates in `ca.crt` of the Secret that an annotation names. */
function referredAuthority(context: AnnotationContext, annotation: string): string | undefined {
  const secret = referredObject(context, 'Secret', annotation);
  if (secret === undefined) return undefined;
  return (
    authorityOf(secret) ??
    context.reader.reject(annotation, 'must name a Secret with PEM certificates in ca.crt')
  );
}

export function clientCertificatesOf(context: AnnotationContext): ClientCertificates | undefined {
  const { reader } = context;
  if (reader.raw('auth-tls-secret') === undefined) return undefined;
  const mode = reader.matching('auth-tls-verify-client', /^(on|off|optional)$/) ?? 'on';
  if (mode === 'off') return undefined;
  if (referredObject(context, 'Secret', 'auth-tls-secret')?.data?.['ca.crl'] !== undefined) {
    return reader.reject('auth-tls-secret', 'has a revocation list, which is not supported');
  }
  const authority = referredAuthority(context, 'auth-tls-secret');
  const options = {
    isRequired: mode === 'on',
    isForwarded: reader.flag('auth-tls-pass-certificate-to-upstream') === true,
    ...definedOnly({
      subjectPattern: reader.matching('auth-tls-match-cn', /^CN=.{1,1000}$/),
      errorPage: reader.template('auth-tls-error-page', LOCATION),
    }),
  };
  return authority === undefined ? undefined : { authority, ...options };
}

function backendTlsOf(context: AnnotationContext): BackendTls | undefined {
  const { reader } = context;
  const secret = referredObject(context, 'Secret', 'proxy-ssl-secret');
  const own = secret?.data?.['tls.crt'] === undefined ? undefined : pemOf(secret);
  if (own !== undefined && 'problem' in own) reader.reject('proxy-ssl-secret', own.problem);
  const isVerified = reader.flag('proxy-ssl-verify') === true;
  const authority = isVerified ? referredAuthority(context, 'proxy-ssl-secret') : undefined;
  if (isVerified && authority === undefined) {
    reader.reject('proxy-ssl-verify', 'needs a proxy-ssl-secret with ca.crt');
  }
  const name = reader.matching('proxy-ssl-name', /^\w[\w.-]{0,252}$/);
  const tls = definedOnly({
    authority,
    pem: own !== undefined && 'pem' in own ? own.pem : undefined,
    name,
    sendsName: reader.flag('proxy-ssl-server-name'),
  });
  return Object.keys(tls).length > 0 ? tls : undefined;
}

export const authSettings = (context: AnnotationContext): RouteSettings =>
  definedOnly({
    basicAuth: basicAuthOf(context),
    externalAuth: externalAuthOf(context),
    backendTls: backendTlsOf(context),
    isAnyCheckEnough: context.reader.matching('satisfy', /^(any|all)$/) === 'any' || undefined,
  });
