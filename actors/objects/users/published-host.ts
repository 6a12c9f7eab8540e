// The host name under which `skein dashboard publish` serves the dashboard and the API.

import type { Ingress } from 'kubernetes-types/networking/v1.d.ts';
import type { StoreView } from '../../../consensus/index.ts';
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
