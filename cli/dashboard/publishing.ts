// Publishes the dashboard and the API under a host name, through an Ingress. Runs in the command line, not in the page.

import type { Ingress } from 'kubernetes-types/networking/v1.d.ts';
import type { Client } from '../client/client.ts';
import { refused } from '../shell/failure.ts';

/** Peers read the published name from the Ingress of this name: `actors/objects/users/published-host.ts`. */
export const DASHBOARD_INGRESS = { name: 'skein-dashboard', namespace: 'kube-system' };
const ACME_SECRET = 'skein-dashboard-tls';
const INGRESS_CLASS = 'skein';
const RESERVED = 'ingress.skein.dev/reserved-hosts';
const ACME_SERVER = 'acme.skein.dev/server';
const ACME_TERMS = 'acme.skein.dev/terms';

export interface PublishOptions {
  readonly host: string;
  /** A TLS Secret of kube-system. Without it, the certificate comes from the ACME server. */
  readonly secret: string | undefined;
  /** Makes Let's Encrypt the ACME server, and agrees to its terms. */
  readonly usesLetsEncrypt: boolean;
}

function ingressFor(host: string, secretName: string): Ingress {
  const annotations = {
    'nginx.ingress.kubernetes.io/backend-protocol': 'HTTPS',
    // Watches, logs and terminals may be silent for long.
    'nginx.ingress.kubernetes.io/proxy-read-timeout': '3600',
    'nginx.ingress.kubernetes.io/proxy-send-timeout': '3600',
    // The chunks of an image must all reach the same peer.
    'nginx.ingress.kubernetes.io/upstream-hash-by': '$remote_addr',
  };
  const backend = { service: { name: DASHBOARD_INGRESS.name, port: { number: 443 } } };
  return {
    metadata: { ...DASHBOARD_INGRESS, annotations },
    spec: {
      ingressClassName: INGRESS_CLASS,
      tls: [{ hosts: [host], secretName }],
      rules: [{ host, http: { paths: [{ path: '/', pathType: 'Prefix', backend }] } }],
    },
  };
}

/** A page of another namespace under the same host could read the dashboard's login, so the host is reserved. */
function withReservation(reserved: string, host: string): string {
  const entries = reserved.replace(/\s*=\s*/g, '=').split(/[\s,]+/);
  const own = `${host}=${DASHBOARD_INGRESS.namespace}`;
  const other = entries.find((entry) => entry.startsWith(`${host}=`) && entry !== own);
  if (other !== undefined) throw refused(`${host} is reserved (${other}): choose another name.`);
  return [...new Set([...entries, own])].filter((entry) => entry !== '').join(', ');
}

/** The reservation would take the host from its present user. */
async function checkUnused(client: Client, host: string): Promise<void> {
  const user = (await client.api.ingresses('').list())
    .filter(({ spec }) => spec?.rules?.some((rule) => rule.host === host))
    .map(({ metadata }) => `${metadata.namespace}/${metadata.name}`)
    .find((name) => name !== `${DASHBOARD_INGRESS.namespace}/${DASHBOARD_INGRESS.name}`);
  if (user !== undefined)
    throw refused(`The Ingress ${user} serves ${host}: the dashboard needs a name of its own.`);
}

export async function publishDashboard(
  client: Client,
  { host, secret: given, usesLetsEncrypt }: PublishOptions,
): Promise<void> {
  const { api } = client;
  const { name, namespace } = DASHBOARD_INGRESS;
  const present = (await api.ingresses(namespace).find(name))?.spec?.tls?.[0];
  const keepsSecret =
    !usesLetsEncrypt &&
    present?.hosts?.includes(host) === true &&
    present.secretName !== ACME_SECRET;
  const secret = given ?? (keepsSecret ? present.secretName : undefined);
  const ingressClass = await api.ingressClasses.find(INGRESS_CLASS);
  if (ingressClass === undefined) throw refused('The IngressClass skein is missing: create it.');
  const { annotations: before = {}, resourceVersion } = ingressClass.metadata;
  const hasAcmeServer = before[ACME_SERVER] !== undefined && before[ACME_TERMS] === 'agreed';
  if (secret !== undefined) await api.secrets(namespace).get(secret);
  else if (!usesLetsEncrypt && !hasAcmeServer)
    throw refused(
      `No ACME server is set up to issue a certificate for ${host}. Add --letsencrypt, which agrees to the terms of Let's Encrypt, or --secret NAME.`,
    );
  await checkUnused(client, host);

  const annotations = {
    ...(usesLetsEncrypt && { [ACME_SERVER]: 'letsencrypt', [ACME_TERMS]: 'agreed' }),
    [RESERVED]: withReservation(before[RESERVED] ?? '', host),
  };
  await api.ingressClasses.patch(INGRESS_CLASS, { metadata: { resourceVersion, annotations } });
  // The zone gives this Service the peers' APIs as its endpoints.
  await api
    .services(namespace)
    .apply(name, { metadata: DASHBOARD_INGRESS, spec: { ports: [{ name: 'https', port: 443 }] } });
  await api.ingresses(namespace).apply(name, ingressFor(host, secret ?? ACME_SECRET));
}
