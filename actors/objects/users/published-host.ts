// The host name under which `skein dashboard publish` serves the dashboard and the API.

import { X509Certificate } from 'node:crypto';
import type { Ingress } from 'kubernetes-types/networking/v1.d.ts';
import { orUndefined } from '../../../runtime/index.ts';
import type { StoreView } from '../../../consensus/index.ts';
import type { ObjectView } from '../objects.ts';
import { parseObject } from '../store/object-codec.ts';
import { storeKey } from '../store/object-keys.ts';

/** The Ingress and its Service. Unlike the Service `kubernetes`, they are out of reach for the users of `default`. */
export const DASHBOARD = { namespace: 'kube-system', name: 'skein-dashboard' } as const;

/** The Ingress is the only record of the name, so deleting it withdraws the name everywhere. */
const INGRESS = storeKey({ kind: 'Ingress', ...DASHBOARD });

export function publishedHost(view: Pick<StoreView, 'get'>): string | undefined {
  const kv = view.get(INGRESS);
  return kv && (parseObject(kv) as Ingress).spec?.rules?.[0]?.host;
}

/** The dashboard's URL: under its published name, or else at the peer's `api`. */
export function dashboardUrl(view: Pick<StoreView, 'get'>, api: string): string {
  const host = publishedHost(view);
  return `${host === undefined ? api : `https://${host}`}/ui/`;
}

/** Why a browser will not trust the dashboard's certificate. */
export type CertificateWarning = 'ClusterAuthority' | 'NoCertificate' | 'SelfSigned';

const certificateIn = (base64: string): X509Certificate | undefined =>
  orUndefined(() => new X509Certificate(Buffer.from(base64, 'base64')));

/** Undefined if the published name has a valid certificate of some CA. Only the browser knows which CAs it trusts. */
export function certificateWarning(
  objects: Pick<ObjectView, 'get'>,
  nowMs: number,
): CertificateWarning | undefined {
  const { rules, tls } = objects.get('Ingress', DASHBOARD.namespace, DASHBOARD.name)?.spec ?? {};
  const host = rules?.[0]?.host;
  if (host === undefined) return 'ClusterAuthority';
  const secret = objects.get('Secret', DASHBOARD.namespace, tls?.[0]?.secretName ?? '');
  const certificate = certificateIn(secret?.data?.['tls.crt'] ?? '');
  if (certificate?.checkHost(host) === undefined || Date.parse(certificate.validTo) <= nowMs)
    return 'NoCertificate';
  return certificate.verify(certificate.publicKey) ? 'SelfSigned' : undefined;
}
