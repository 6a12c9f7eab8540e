// Parses containerd's hosts.toml into the servers from which it pulls a registry's images. Pure.

import { parse } from 'smol-toml';
import { z } from 'zod';
import { defaultServer, type RegistryHost } from '../../../objects/images/registry-host.ts';

const texts = z.union([z.string().transform((one) => [one]), z.array(z.string())]);
const hostTable = z.object({
  capabilities: z.array(z.string()).default([]),
  ca: texts.default([]),
  client: z.union([z.string().transform((one) => [[one]]), z.array(texts).max(1)]).default([]),
  skip_verify: z.boolean().default(false),
  header: z.record(z.string(), texts).default({}),
  override_path: z.boolean().default(false),
});
const hostsFile = hostTable.extend({
  server: z.string().default(''),
  host: z.record(z.string(), hostTable).default({}),
});

function apiRoot(server: string, overridesPath: boolean): string {
  const { origin, pathname } = new URL(server.startsWith('http') ? server : `https://${server}`);
  const path = pathname.replace(/\/+$/, '');
  return `${origin}${path}${overridesPath || path.endsWith('/v2') ? '' : '/v2'}`;
}

/** `read` returns the text of a file that the configuration names. Throws if the file is invalid. */
export function parseHostsFile(
  toml: string,
  registry: string,
  read: (path: string) => string,
): readonly RegistryHost[] {
  const { server, host, ...own } = hostsFile.parse(parse(toml));
  const all = [...Object.entries(host), [server || defaultServer(registry), own] as const];
  return all.map(([url, { capabilities, ca, client, header, ...table }]): RegistryHost => {
    const lacks = (name: string): boolean =>
      capabilities.length > 0 && !capabilities.some((one) => one.toLowerCase() === name);
    const [cert, key] = client[0] ?? [];
    const headers = Object.entries(header).map(([name, values]) => [
      name.toLowerCase(),
      values.join(', '),
    ]);
    return {
      url: apiRoot(url, table.override_path),
      skipsTags: lacks('resolve'),
      skipsBlobs: lacks('pull'),
      headers: Object.fromEntries(headers),
      tls: {
        extraCa: ca.map(read).join('\n'),
        rejectUnauthorized: !table.skip_verify,
        ...(cert !== undefined && { cert: read(cert), key: read(key || cert) }),
      },
    };
  });
}

/** A directory without a hosts.toml has Docker's layout: authorities as `.crt`, and a client's `.cert` and `.key`. */
export function certificateHosts(
  names: readonly string[],
  registry: string,
  read: (path: string) => string,
): readonly RegistryHost[] {
  const authorities = names.filter((name) => name.endsWith('.crt'));
  const cert = names.find((name) => name.endsWith('.cert'));
  const tls = {
    extraCa: authorities.map(read).join('\n'),
    ...(cert !== undefined && { cert: read(cert), key: read(cert.replace(/cert$/, 'key')) }),
  };
  return [{ url: `${defaultServer(registry)}/v2`, tls }];
}

/** The `endpoint` list of a mirror in containerd's config file, where a URL's path replaces `/v2`. */
export const endpointHosts = (
  endpoints: readonly string[],
  registry: string,
): readonly RegistryHost[] => {
  const urls = endpoints.map((url) => apiRoot(url, /[^/]\/[^/]/.test(url)));
  const own = `${defaultServer(registry)}/v2`;
  const hasOwn = urls.some((url) => new URL(url).host === new URL(own).host);
  return [...urls, ...(hasOwn ? [] : [own])].map((url) => ({ url }));
};
