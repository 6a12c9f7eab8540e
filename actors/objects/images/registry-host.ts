// A server from which a registry's images are pulled: the registry itself, or a mirror.

import type { ExternalTls } from '../../../runtime/index.ts';

export interface RegistryHost {
  /** The root of the API, which usually ends in `/v2`. */
  readonly url: string;
  /** Set for a server that is not trusted to resolve tags. */
  readonly skipsTags?: boolean;
  /** Set for a server that only resolves tags. */
  readonly skipsBlobs?: boolean;
  readonly headers?: Readonly<Record<string, string>>;
  readonly tls?: ExternalTls;
}

export const defaultServer = (registry: string): string =>
  `https://${registry === 'docker.io' ? 'registry-1.docker.io' : registry}`;
