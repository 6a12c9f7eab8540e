// Renders a route's access checks as HAProxy rules: source ranges, client certificates, passwords, auth servers. Pure.

import type {
  BasicAuth,
  ClientCertificates,
  ExternalAuth,
  RouteSettings,
} from '../../objects/ingress/route-settings.ts';
import { AUTH_COOKIES_LIMIT, AUTH_SOCKET, SELF_SOCKET } from './proxy-script.ts';
import { digest, literal, patternWord, quoted, sourceLines, type Formatter } from './proxy-text.ts';

/** Each pass through the proxy to a host that may be the proxy itself adds a character to this header. */
const HOPS = 'x-skein-hops';
const LOOP_CHECK = `http-request return status 508 if { req.fhdr(${HOPS}) -m len 4: }`;
const NEXT_HOP = `'%[req.fhdr(${HOPS})]1'`;

/** Ends a request that an external host has sent back to the proxy again and again. */
export const LOOP_LINES: readonly string[] = [
  LOOP_CHECK,
  `http-request set-header ${HOPS} ${NEXT_HOP}`,
];

const hasAuth = ({ basicAuth, externalAuth }: RouteSettings): boolean =>
  basicAuth !== undefined || externalAuth !== undefined;

export function sourceCheckLines(settings: RouteSettings): readonly string[] {
  const { sources = [], refusedSources = [], isAnyCheckEnough = false } = settings;
  const check =
    isAnyCheckEnough && hasAuth(settings)
      ? 'http-request set-var(txn.granted) bool(1) if allowed'
      : 'http-request deny if !allowed';
  return [
    ...sourceLines('allowed', sources),
    ...(sources.length === 0 ? [] : [check]),
    ...sourceLines('refused', refusedSources),
    ...(refusedSources.length === 0 ? [] : ['http-request deny if refused']),
  ];
}

/** The handshake has verified the certificate against the CA of the SNI name, which must therefore be this host. */
export function certificateLines(wanted: ClientCertificates, format: Formatter): readonly string[] {
  const { isRequired, isForwarded, subjectPattern, errorPage } = wanted;
  const subject = 'ssl_c_s_dn(,0,rfc2253)';
  const refusal =
    errorPage === undefined ? 'deny deny_status 400' : `redirect location ${format(errorPage)}`;
  const pem =
    '-----BEGIN%%20CERTIFICATE-----%%0A%[ssl_c_der,base64,url_enc]%%0A-----END%%20CERTIFICATE-----%%0A';
  return [
    'http-request deny deny_status 421 if { ssl_fc } !{ ssl_fc_sni,lower,strcmp(txn.host) eq 0 }',
    ...(isRequired ? [`http-request ${refusal} if !{ ssl_c_used }`] : []),
    ...(subjectPattern === undefined
      ? []
      : [`http-request deny if !{ ${subject} -m reg ${patternWord(subjectPattern)} }`]),
    'http-request del-header ssl-client- -m beg',
    `http-request set-header ssl-client-verify %[ssl_c_used,iif(SUCCESS,NONE)]`,
    `http-request set-header ssl-client-subject-dn %[${subject}] if { ssl_c_used }`,
    'http-request set-header ssl-client-issuer-dn %[ssl_c_i_dn(,0,rfc2253)] if { ssl_c_used }',
    ...(isForwarded ? [`http-request set-header ssl-client-cert ${pem} if { ssl_c_used }`] : []),
  ];
}

const userlistName = ({ users }: BasicAuth): string => `users_${digest(JSON.stringify(users))}`;

/** The section with the hashes that HAProxy checks through crypt(3). */
export const userlistLines = (auth: BasicAuth): readonly string[] => [
  `userlist ${userlistName(auth)}`,
  ...auth.users
    .filter(({ isCrypt }) => isCrypt)
    .map(({ user, hash }) => `  user ${quoted(user)} password ${quoted(hash)}`),
];

const hex = (text: string): string => Buffer.from(text).toString('hex').toUpperCase();

function passwordLines(auth: BasicAuth): readonly string[] {
  const challenge = `Basic realm="${auth.realm.replace(/["\\]/g, String.raw`\$&`)}"`;
  return [
    ...auth.users.map(
      ({ user, hash }) =>
        `http-request set-var-fmt(txn.hash) ${literal(hash)} if { var(txn.user),hex -m str ${hex(user)} }`,
    ),
    `http-request lua.skein_password ${auth.namespace} ${userlistName(auth)} if !granted`,
    'http-request deny deny_status 429 if { var(txn.password) -m str busy }',
    'acl has-password var(txn.password) -m str right',
    `http-request set-var-fmt(txn.challenge) ${literal(challenge)}`,
  ];
}

function subrequestLines(
  auth: ExternalAuth,
  section: string,
  format: Formatter,
): readonly string[] {
  const { server, method, path, requestHeaders, responseHeaders, signIn, alwaysSetsCookie } = auth;
  const headers: readonly (readonly [string, string])[] = [
    ...(server === undefined
      ? []
      : [['host', literal(server.host)] as const, ['x-skein-section', section] as const]),
    [HOPS, NEXT_HOP],
    ['x-original-url', '%[var(txn.scheme)]://%[req.fhdr(host)]%[pathq]'],
    ['x-original-uri', '%[pathq]'],
    ['x-original-method', '%[method]'],
    ...requestHeaders.map(({ name, value = '' }) => [name, format(value)] as const),
  ];
  const copied = `,${responseHeaders.join().toLowerCase()},`;
  const isSuccess = alwaysSetsCookie ? '' : ' { status lt 400 }';
  return [
    LOOP_CHECK,
    // Pods trust these headers, so a client's own must never reach them.
    ...responseHeaders.map((name) => `http-request del-header ${quoted(name)}`),
    'http-request del-header x-skein-auth- -m beg',
    ...headers.map(([name, value]) => `http-request set-header x-skein-auth-${name} ${value}`),
    `http-request set-var-fmt(txn.auth_method) ${method}`,
    `http-request set-var-fmt(txn.auth_path) ${format(path)}`,
    `http-request set-var-fmt(txn.auth_copied) ${literal(copied)}`,
    `http-request lua.skein_auth ${server === undefined ? SELF_SOCKET : AUTH_SOCKET} if !granted`,
    'http-request del-header x-skein-auth- -m beg',
    'http-request set-var(txn.granted) bool(1) if { var(txn.auth_status) -m int 200:299 }',
    'http-request deny if { var(txn.auth_status) -m int 403 }',
    'http-request deny deny_status 500 if !granted !{ var(txn.auth_status) -m int 401 }',
    ...(signIn === undefined
      ? []
      : [`http-request redirect location ${format(signIn)} if !granted`]),
    ...Array.from({ length: AUTH_COOKIES_LIMIT }, (_, i) => {
      const cookie = `var(txn.auth_cookie${i + 1})`;
      return `http-after-response add-header Set-Cookie %[${cookie}] if { ${cookie} -m found }${isSuccess}`;
    }),
  ];
}

/** `section` is the HAProxy backend of the authentication server. `txn.granted` skips the remaining checks. */
export function authLines(
  settings: RouteSettings,
  section: string,
  format: Formatter,
): readonly string[] {
  const { basicAuth, externalAuth, isAnyCheckEnough = false } = settings;
  if (!hasAuth(settings)) return [];
  const afterPassword =
    isAnyCheckEnough || externalAuth === undefined
      ? 'http-request set-var(txn.granted) bool(1) if has-password'
      : 'http-request deny deny_status 401 if !has-password';
  return [
    'acl granted var(txn.granted) -m found',
    ...(basicAuth === undefined ? [] : [...passwordLines(basicAuth), afterPassword]),
    ...(externalAuth === undefined ? [] : subrequestLines(externalAuth, section, format)),
    'http-request deny deny_status 401 if !granted',
    'http-after-response set-header WWW-Authenticate %[var(txn.challenge)] if { status 401 } !granted { var(txn.challenge) -m found }',
    ...(basicAuth === undefined ? [] : ['http-request del-header Authorization']),
  ];
}
