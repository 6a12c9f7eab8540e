// Decides which certificates to request from an ACME authority, from the annotations of an IngressClass. Pure.

import { X509Certificate } from 'node:crypto';
import { failed, ok, SkeinError, type Result, orUndefined } from '../../../../runtime/index.ts';
import { ACME_MARK } from '../../../objects/ingress/acme-challenges.ts';
import { authorityOf, type AcmeAuthority } from '../../../objects/ingress/acme-authority.ts';
import { ownerKey, wildcardOf } from '../../../objects/ingress/http-routes.ts';
import type { RouteTable } from '../../../objects/ingress/route-table.ts';
import { servedClassOf } from '../../../objects/ingress/ingress-classes.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import type { AcmeAccess } from './acme-client.ts';

/** Changing this annotation of an Ingress ends the backoff of its certificates. */
export const ACME_RETRY = 'acme.skein.dev/retry';

/** On the Secret of a certificate: the URL of the directory from which it has come. */
export const ACME_ISSUER = 'acme.skein.dev/issued-by';

export interface AcmeRequest extends AcmeAuthority {
  readonly ingress: Stored<'Ingress'>;
  readonly namespace: string;
  /** The Secret that the certificate goes to. */
  readonly secret: string;
  /** Empty if the Secret is named only for wildcards that are left out. */
  readonly hosts: readonly string[];
  /** The wildcards that are left out, because the name servers could not answer their DNS-01 challenges. */
  readonly wildcards: readonly string[];
  /** The Secret's current certificate (PEM). */
  readonly certificate: string | undefined;
  /** Whether that certificate is missing, old, of another authority, or lacks a host. */
  readonly isDue: boolean;
  /** Changes when the user asks for a retry, creates an Ingress again, or changes the authority's settings. */
  readonly trigger: string;
}

interface SecretUse extends Pick<
  AcmeRequest,
  keyof AcmeAuthority | 'ingress' | 'namespace' | 'secret'
> {
  readonly names: Set<string>;
  readonly triggers: unknown[];
}

type View = Pick<ObjectView, 'get' | 'list'>;

/**
 * One request per Secret that Skein manages, for all hosts of all Ingresses that name it. Otherwise each certificate would lack the hosts
 * of another Ingress, and they would be requested in turn forever. The proxies answer challenges for every host, so
 * hosts of other namespaces must be left out here.
 */
export function acmeRequests(
  view: View,
  nowMs: number,
  { certifiableHosts }: Pick<RouteTable, 'certifiableHosts'>,
  canValidateByDns: (namespace: string, wildcard: string) => boolean = () => false,
): readonly AcmeRequest[] {
  const requests = new Map<string, SecretUse>();
  for (const ingress of view.list('Ingress')) {
    const ingressClass = servedClassOf(ingress, view);
    const authority = ingressClass && authorityOf(ingressClass);
    const { namespace, name } = ingress.metadata;
    const allowed = certifiableHosts.get(ownerKey({ kind: 'Ingress', namespace, name }));
    if (authority === undefined || allowed === undefined) continue;
    const { tls = [] } = ingress.spec ?? {};
    // Of an Ingress's TLS entries without hosts, only the first is served.
    const unnamed = tls.find(({ hosts, secretName }) => hosts === undefined && secretName);
    for (const entry of tls.filter((one) => one.hosts !== undefined || one === unnamed)) {
      const { secretName: secret = '', hosts: named = ruledHosts(ingress) } = entry;
      const key = `${namespace}/${secret}`;
      const hosts = named.filter((host) => allowed.has(host));
      if (secret === '' || hosts.length === 0) continue;
      const request = requests.get(key) ?? {
        ...authority,
        ingress,
        namespace,
        secret,
        names: new Set(),
        triggers: [authority, serverSecretOf(authority, view)?.metadata.resourceVersion],
      };
      for (const host of hosts) request.names.add(host);
      request.triggers.push(ingress.metadata.uid, ingress.metadata.annotations?.[ACME_RETRY]);
      requests.set(key, request);
    }
  }
  return [...requests.values()].flatMap(({ names, triggers, ...request }) => {
    const secret = view.get('Secret', request.namespace, request.secret);
    if (secret !== undefined && secret.metadata.labels?.[ACME_MARK] === undefined) return [];
    const certificate = textIn(secret, 'tls.crt');
    const wildcards = [...names].filter((host) => host.includes('*'));
    const ordered = new Set(wildcards.filter((host) => canValidateByDns(request.namespace, host)));
    // Let's Encrypt refuses an order with a host that one of its wildcards covers.
    const hosts = [...names].filter((host) =>
      host.includes('*') ? ordered.has(host) : !ordered.has(wildcardOf(host)),
    );
    return {
      ...request,
      hosts,
      wildcards: wildcards.filter((host) => !ordered.has(host)),
      certificate,
      isDue:
        isDue(certificate, hosts, nowMs) || isOfOtherServer(secret, request.server, certificate),
      trigger: JSON.stringify(triggers),
    };
  });
}

function textIn(secret: Stored<'Secret'> | undefined, key: string): string | undefined {
  const value = secret?.data?.[key];
  return value === undefined ? undefined : Buffer.from(value, 'base64').toString().trim();
}

function serverSecretOf({ serverSecret }: AcmeAuthority, view: View): Stored<'Secret'> | undefined {
  const [namespace = '', name] = serverSecret?.split('/') ?? [];
  return name === undefined ? undefined : view.get('Secret', namespace, name);
}

/** The authority with the content of its Secret. Errors: invalid. */
export function accessTo(authority: AcmeAuthority, view: View): Result<AcmeAccess> {
  const { serverSecret, ...settings } = authority;
  if (serverSecret === undefined) return ok(settings);
  const secret = serverSecretOf(authority, view);
  const [ca, keyId, hmacKey] = ['ca.crt', 'eab-key-id', 'eab-hmac-key'].map((key) =>
    textIn(secret, key),
  );
  if (keyId && hmacKey) return ok({ ...settings, ca, binding: { keyId, hmacKey } });
  if (ca && !keyId && !hmacKey) return ok({ ...settings, ca });
  const problem = secret === undefined ? 'does not exist' : 'lacks a key';
  const why = `the IngressClass names the Secret ${serverSecret}, which ${problem}: it needs eab-key-id and eab-hmac-key, or ca.crt`;
  return failed(new SkeinError('invalid', why));
}

const ruledHosts = ({ spec }: Stored<'Ingress'>): readonly string[] => [
  ...new Set((spec?.rules ?? []).flatMap(({ host = '' }) => (host === '' ? [] : [host]))),
];

/** A certificate is renewed after this fraction of its lifetime, which leaves a third for failed attempts. */
const RENEWED_AT = 2 / 3;

/** Releases up to 0.5.0 did not record the server. Of their certificates, those of Let's Encrypt's staging tell it. */
function isOfOtherServer(secret: Stored<'Secret'> | undefined, server: string, pem = ''): boolean {
  const issuer = secret?.metadata.annotations?.[ACME_ISSUER];
  if (issuer !== undefined) return issuer !== server;
  const isStaging =
    orUndefined(() => new X509Certificate(pem).issuer.includes('(STAGING)')) === true;
  return isStaging && !server.includes('staging');
}

function isDue(pem: string | undefined, hosts: readonly string[], nowMs: number): boolean {
  if (pem === undefined) return true;
  try {
    const certificate = new X509Certificate(pem);
    const [from, to] = [certificate.validFrom, certificate.validTo].map((time) => Date.parse(time));
    const isOld = nowMs > from! + (to! - from!) * RENEWED_AT;
    return isOld || hosts.some((host) => certificate.checkHost(host) === undefined);
  } catch {
    return true;
  }
}
