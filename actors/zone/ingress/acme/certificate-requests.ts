// Decides which certificates to request from an ACME authority, from the annotations of an IngressClass. Pure.

import { X509Certificate } from 'node:crypto';
import type { Secret } from 'kubernetes-types/core/v1.d.ts';
import { authorityOf } from '../../../objects/ingress/acme-authority.ts';
import type { AcmeAuthority } from '../../../objects/ingress/acme-authority.ts';
import { ownerKey } from '../../../objects/ingress/http-routes.ts';
import type { RouteTable } from '../../../objects/ingress/route-table.ts';
import { servedClassOf } from '../../../objects/ingress/ingress-classes.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import type { Stored } from '../../../kinds/kinds.ts';

/** Marks the Secrets that Skein renews. Users' own Secrets are left alone. */
export const ACME_MARK = 'skein.dev/acme';

export interface AcmeRequest extends AcmeAuthority {
  readonly ingress: Stored<'Ingress'>;
  readonly namespace: string;
  /** The Secret that the certificate goes to. */
  readonly secret: string;
  readonly hosts: readonly string[];
}

type View = Pick<ObjectView, 'get' | 'list'>;

/**
 * One request per Secret, for all hosts of all Ingresses that name it. Otherwise each certificate would lack the hosts
 * of another Ingress, and they would be requested in turn forever. The proxies answer challenges for every host, so
 * hosts of other namespaces must be left out here.
 */
export function acmeRequests(
  view: View,
  nowMs: number,
  { certifiableHosts }: Pick<RouteTable, 'certifiableHosts'>,
): readonly AcmeRequest[] {
  const requests = new Map<string, Omit<AcmeRequest, 'hosts'> & { readonly hosts: Set<string> }>();
  for (const ingress of view.list('Ingress')) {
    const ingressClass = servedClassOf(ingress, view);
    const authority = ingressClass && authorityOf(ingressClass);
    const { namespace = '', name = '' } = ingress.metadata ?? {};
    const allowed = certifiableHosts.get(ownerKey({ kind: 'Ingress', namespace, name }));
    if (authority === undefined || allowed === undefined) continue;
    const { tls = [] } = ingress.spec ?? {};
    // Of an Ingress's TLS entries without hosts, only the first is served.
    const unnamed = tls.find(({ hosts, secretName }) => hosts === undefined && secretName);
    for (const entry of tls.filter((one) => one.hosts !== undefined || one === unnamed)) {
      const { secretName: secret = '', hosts: named = ruledHosts(ingress) } = entry;
      const key = `${namespace}/${secret}`;
      const hosts = named.filter((host) => allowed.has(host));
      // An authority does not validate wildcards by HTTP-01.
      if (secret === '' || hosts.length === 0 || hosts.some((one) => one.includes('*'))) continue;
      const request = requests.get(key) ?? {
        ...authority,
        ingress,
        namespace,
        secret,
        hosts: new Set(),
      };
      for (const host of hosts) request.hosts.add(host);
      requests.set(key, request);
    }
  }
  return [...requests.values()]
    .map((request) => ({ ...request, hosts: [...request.hosts] }))
    .filter(({ namespace, secret, hosts }) =>
      isDue(view.get('Secret', namespace, secret), hosts, nowMs),
    );
}

const ruledHosts = ({ spec }: Stored<'Ingress'>): readonly string[] => [
  ...new Set((spec?.rules ?? []).flatMap(({ host = '' }) => (host === '' ? [] : [host]))),
];

/** A certificate is renewed after this fraction of its lifetime, which leaves a third for failed attempts. */
const RENEWED_AT = 2 / 3;

function isDue(
  secret: Readonly<Secret> | undefined,
  hosts: readonly string[],
  nowMs: number,
): boolean {
  if (secret === undefined) return true;
  if (secret.metadata?.labels?.[ACME_MARK] === undefined) return false;
  try {
    const text = Buffer.from(secret.data?.['tls.crt'] ?? '', 'base64');
    const certificate = new X509Certificate(text);
    const [from, to] = [certificate.validFrom, certificate.validTo].map((time) => Date.parse(time));
    const isOld = nowMs > from! + (to! - from!) * RENEWED_AT;
    return isOld || hosts.some((host) => certificate.checkHost(host) === undefined);
  } catch {
    return true;
  }
}
