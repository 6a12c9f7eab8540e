// Decides which servers this machine asks for a registry's images, and with which credentials.

import { createHash } from 'node:crypto';
import type { ImageSettings } from '../../objects/images/image-settings.ts';
import type { ImageStore } from '../../objects/images/image-store.ts';
import { defaultServer, type RegistryHost } from '../../objects/images/registry-host.ts';
import { credentialsIn } from '../../objects/images/registry-secrets.ts';
import type { RegistryLocation } from './registry.ts';
import type { Stored } from '../../kinds/kinds.ts';

export interface RegistryServer extends RegistryHost {
  readonly credentials: RegistryLocation['credentials'];
}

export type LocateRegistry = (
  image: Pick<RegistryLocation, 'registry' | 'repository' | 'credentials'>,
) => Promise<RegistryLocation>;

/** Registries local to this machine: on other peers the same name means another registry. */
const LOCAL = /^(localhost|127\.\d+\.\d+\.\d+|\[::1\])(:\d+)?$/i;

const isOwn = (mirror: string, registry: string): boolean =>
  new URL(mirror).host === registry.toLowerCase();

export const createRegistryLocator =
  (
    engine: Pick<ImageStore, 'overridesRegistry' | 'registryHosts'>,
    settings: () => ImageSettings,
    secretNamed: (name: string | undefined) => Stored<'Secret'> | undefined,
  ): LocateRegistry =>
  async ({ registry, repository, credentials: shown }) => {
    const credentials = shown && { username: shown.username, password: shown.password };
    const engineHosts = await engine.registryHosts?.(registry);
    const isOverridden = (await engine.overridesRegistry?.(registry)) === true;
    const isEngineOnly = LOCAL.test(registry) || (isOverridden && engineHosts === undefined);
    const location = { registry, repository, credentials, engineHosts, isEngineOnly };
    const { mirrors: all, mirrorSecret } = settings();
    // The engine's servers take the place of the registry, which must then not be asked as its own mirror.
    const mirrors = (all[registry] ?? []).filter((url) => !isOverridden || !isOwn(url, registry));
    const via = isOverridden ? fingerprintOf(engineHosts ?? []) : undefined;
    return { ...location, mirrors, via, secret: secretNamed(mirrorSecret) };
  };

function fingerprintOf(hosts: readonly RegistryHost[]): string {
  const resolvers = hosts.filter(({ skipsTags }) => skipsTags !== true);
  const text = JSON.stringify(resolvers.map(({ url, headers }) => [url, headers]));
  return createHash('sha256').update(text).digest('hex').slice(0, 16);
}

/** A path with `/v2` is the root of the API as it is, as in Harbor's `/v2/PROJECT`. */
function apiRoot(mirror: string): string {
  const url = mirror.replace(/\/+$/, '');
  return /\/v2(\/|$)/.test(new URL(url).pathname) ? url : `${url}/v2`;
}

/**
 * The servers in the order in which they are asked. A mirror with the registry's own host name says how to reach the
 * registry itself, which may have no TLS certificate. The zone's other mirrors never get a pod's credentials.
 */
export function serversOf(location: RegistryLocation): readonly RegistryServer[] {
  const { registry, repository, mirrors, credentials, engineHosts, secret } = location;
  const zoneCa = Buffer.from(secret?.data?.['ca.crt'] ?? '', 'base64').toString();
  const own = mirrors.findLast((url) => isOwn(url, registry));
  const others = mirrors
    .filter((url) => url !== own)
    .map((mirror) => {
      const url = apiRoot(mirror);
      const { host, pathname } = new URL(url);
      const name = `${host}${pathname.replace(/^.*?\/v2(?=\/|$)/, '')}/${repository}`;
      return { url, credentials: secret && credentialsIn([secret], name)[0] };
    });
  const origins: readonly RegistryHost[] =
    own === undefined
      ? (engineHosts ?? [{ url: `${defaultServer(registry)}/v2` }])
      : [{ ...engineHosts?.at(-1), url: apiRoot(own) }];
  const all: readonly RegistryServer[] = [
    ...others,
    ...origins.map((host) => ({ ...host, credentials })),
  ];
  return all.map((server) => ({
    ...server,
    tls: { ...server.tls, extraCa: `${server.tls?.extraCa ?? ''}\n${zoneCa}`.trim() },
  }));
}
