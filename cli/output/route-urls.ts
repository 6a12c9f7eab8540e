// The URLs of Ingresses and load balancers. The dashboard's page imports this file, so it must not need Node.

import type { Service } from 'kubernetes-types/core/v1.d.ts';
import type { Ingress } from 'kubernetes-types/networking/v1.d.ts';

export interface RouteUrl {
  /** `*` stands for a host or address that is not known. */
  readonly url: string;
  /** False for wildcards, patterns and other protocols than HTTP, which a browser cannot open. */
  readonly isLink: boolean;
}

const LINK = /^https?:\/\/(?:[\w.-]+|\[[\da-f:]+\])(?::\d+)?(?:\/[\w./~%-]*)?$/i;

export function urlOf(scheme: string, host = '*', port?: number, path = '/'): RouteUrl {
  const isUsual = port === undefined || port === { http: 80, https: 443 }[scheme];
  const shown = host.includes(':') ? `[${host}]` : host;
  const url = `${scheme}://${shown}${isUsual ? '' : `:${port}`}${path === '/' ? '' : path}`;
  return { url, isLink: LINK.test(url) };
}

/** Each URL with the name of the Service behind it. */
export function ingressPathUrls(
  ingress: Ingress,
): readonly (RouteUrl & { readonly service: string | undefined })[] {
  const { rules = [], tls = [], defaultBackend } = ingress.spec ?? {};
  const own = ingress.status?.loadBalancer?.ingress?.[0];
  const secured = tls.flatMap(({ hosts = [] }) => hosts);
  const fallback = defaultBackend === undefined ? [] : [{ path: '/', backend: defaultBackend }];
  return [...rules, {}].flatMap(({ host, http }: (typeof rules)[number]) => {
    const isTls = secured.some((one) => one === host || one === host?.replace(/^[^.]+/, '*'));
    return (http?.paths ?? fallback).map(({ path, backend: { service } }) => ({
      ...urlOf(isTls ? 'https' : 'http', host ?? own?.hostname ?? own?.ip, undefined, path),
      service: service?.name,
    }));
  });
}

export function servicePortUrls(service: Service): readonly RouteUrl[] {
  const own = service.status?.loadBalancer?.ingress?.[0];
  if (own === undefined) return [];
  return (service.spec?.ports ?? []).map(({ name = '', port, protocol = 'TCP', appProtocol }) => {
    const usual = { 80: 'http', 8080: 'http', 443: 'https' }[port];
    const web = /^https?\b/.exec(appProtocol ?? name)?.[0] ?? usual;
    const scheme = protocol === 'TCP' ? (web ?? 'tcp') : protocol.toLowerCase();
    return urlOf(scheme, own.hostname ?? own.ip, port);
  });
}

/** An HTTP URL is left out if it is also served over HTTPS. */
export function preferHttps<Url extends RouteUrl>(all: readonly Url[]): readonly Url[] {
  const urls = new Set(all.map(({ url }) => url));
  return all.filter(({ url }) => !url.startsWith('http:') || !urls.has(`https:${url.slice(5)}`));
}
