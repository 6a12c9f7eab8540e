// `skein dashboard publish`: serves the dashboard and the API under a host name, through an Ingress.

import type { Client } from '../../client/client.ts';
import type { ApiObject } from '../../client/watch.ts';
import type { Command } from '../../shell/command.ts';
import { isNotFound, refused, wrongUsage } from '../../shell/failure.ts';
import { requireAccessApi } from '../../access/revocation.ts';

const NAME = 'dashboard publish';
/** Peers read the published name from the Ingress of this name: `actors/objects/users/published-host.ts`. */
const metadata = { name: 'skein-dashboard', namespace: 'kube-system' };
const NETWORKING = '/apis/networking.k8s.io/v1';
const CLASS_PATH = `${NETWORKING}/ingressclasses/skein`;
const RESERVED = 'ingress.skein.dev/reserved-hosts';
const ACME_SERVER = 'acme.skein.dev/server';
const ACME_TERMS = 'acme.skein.dev/terms';
const HOST_NAME = /^(?=.{1,253}$)([a-z0-9]([a-z0-9-]*[a-z0-9])?\.)+[a-z]([a-z0-9-]*[a-z0-9])?$/;

/** The zone gives this Service the peers' APIs as its endpoints. */
const SERVICE = {
  apiVersion: 'v1',
  kind: 'Service',
  metadata,
  spec: { ports: [{ name: 'https', port: 443 }] },
};

function ingressFor(host: string, secretName: string): object {
  const annotations = {
    'nginx.ingress.kubernetes.io/backend-protocol': 'HTTPS',
    // Watches, logs and terminals may be silent for long.
    'nginx.ingress.kubernetes.io/proxy-read-timeout': '3600',
    'nginx.ingress.kubernetes.io/proxy-send-timeout': '3600',
    // The chunks of an image must all reach the same peer.
    'nginx.ingress.kubernetes.io/upstream-hash-by': '$remote_addr',
  };
  const backend = { service: { name: metadata.name, port: { number: 443 } } };
  return {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'Ingress',
    metadata: { ...metadata, annotations },
    spec: {
      ingressClassName: 'skein',
      tls: [{ hosts: [host], secretName }],
      rules: [{ host, http: { paths: [{ path: '/', pathType: 'Prefix', backend }] } }],
    },
  };
}

const apply = (client: Client, root: string, plural: string, body: object): Promise<unknown> =>
  client.json({
    method: 'PATCH',
    path: `${root}/namespaces/${metadata.namespace}/${plural}/${metadata.name}?fieldManager=skein&force=true`,
    contentType: 'application/apply-patch+yaml',
    body,
  });

/** A page of another namespace under the same host could read the dashboard's login, so the host is reserved. */
function withReservation(reserved: string, host: string): string {
  const entries = reserved.replace(/\s*=\s*/g, '=').split(/[\s,]+/);
  const own = `${host}=${metadata.namespace}`;
  const other = entries.find((entry) => entry.startsWith(`${host}=`) && entry !== own);
  if (other !== undefined) throw refused(`${host} is reserved (${other}): choose another name.`);
  return [...new Set([...entries, own])].filter((entry) => entry !== '').join(', ');
}

/** The reservation would take the host from its present user. */
async function checkUnused(client: Client, host: string): Promise<void> {
  type Ingress = ApiObject & { readonly spec?: { readonly rules?: readonly { host?: string }[] } };
  const { items } = await client.json<{ items: Ingress[] }>({ path: `${NETWORKING}/ingresses` });
  const user = items
    .filter(({ spec }) => spec?.rules?.some((rule) => rule.host === host))
    .map((one) => `${one.metadata?.namespace}/${one.metadata?.name}`)
    .find((name) => name !== `${metadata.namespace}/${metadata.name}`);
  if (user !== undefined)
    throw refused(`The Ingress ${user} serves ${host}: the dashboard needs a name of its own.`);
}

export const dashboardPublishCommand: Command = {
  name: NAME,
  summary: 'Serve the dashboard and the API under a host name, with a trusted certificate',
  usage: 'HOST',
  flags: {
    letsencrypt: { help: "get certificates from Let's Encrypt, and agree to its terms" },
    secret: { value: 'NAME', help: 'use this TLS Secret of kube-system instead of ACME' },
  },
  asksPeer: true,
  examples: ['skein dashboard publish skein.example.org --letsencrypt'],
  run: async ({ args, terminal, session }) => {
    const [host = '', ...more] = args.positionals.map((one) => one.toLowerCase());
    if (!HOST_NAME.test(host) || more.length > 0)
      throw wrongUsage('Specify one DNS name, such as skein.example.org.', NAME);
    const { client } = await session();
    // An earlier release would leave the Service without endpoints.
    await requireAccessApi(client, client.api.users.list());
    const found = await client.json<ApiObject>({ path: CLASS_PATH }).catch((error: unknown) => {
      throw isNotFound(error) ? refused('The IngressClass skein is missing: create it.') : error;
    });
    const { annotations: before = {}, resourceVersion } = found.metadata ?? {};
    const secret = args.text('secret');
    const acme = args.isSet('letsencrypt') === true && {
      [ACME_SERVER]: 'letsencrypt',
      [ACME_TERMS]: 'agreed',
    };
    if (secret !== undefined) {
      await client.json({ path: `/api/v1/namespaces/kube-system/secrets/${secret}` });
    } else if (!acme && (before[ACME_SERVER] === undefined || before[ACME_TERMS] !== 'agreed')) {
      throw refused(
        `No ACME server is set up to issue a certificate for ${host}. Add --letsencrypt, which agrees to the terms of Let's Encrypt, or --secret NAME.`,
      );
    }
    await checkUnused(client, host);
    const annotations = { ...acme, [RESERVED]: withReservation(before[RESERVED] ?? '', host) };
    await client.json({
      method: 'PATCH',
      path: CLASS_PATH,
      contentType: 'application/merge-patch+json',
      body: { metadata: { resourceVersion, annotations } },
    });
    await apply(client, '/api/v1', 'services', SERVICE);
    await apply(client, NETWORKING, 'ingresses', ingressFor(host, secret ?? 'skein-dashboard-tls'));
    terminal.out(`The dashboard is published at https://${host}/\n`);
    terminal.err(
      `Point ${host} at the machines. \`skein describe ingress ${metadata.name} -n ${metadata.namespace}\` shows the state of its certificate.\n`,
    );
  },
};
