// The port for external image registries.

import type { Result } from '../../../runtime/index.ts';
import type { OpenBlob } from '../../objects/images/engine-content.ts';
import type { RegistryCredentials } from '../../objects/images/image-store.ts';

export interface RegistryLocation {
  readonly registry: string;
  readonly repository: string;
  /** URLs of servers to ask first. */
  readonly mirrors: readonly string[];
  readonly credentials?: Pick<RegistryCredentials, 'username' | 'password'> | undefined;
}

/**
 * Errors are the registry's own, whatever its mirrors return: unauthorized, not-found, and unavailable if it does not
 * answer or reports a temporary failure. `details.isHeard` says whether any server answered, such as a mirror.
 */
export interface Registries {
  /** The digest that this tag or digest currently resolves to. */
  readonly resolve: (location: RegistryLocation, reference: string) => Promise<Result<string>>;
  readonly open: (
    location: RegistryLocation,
    kind: 'manifests' | 'blobs',
    digest: string,
    offset: number,
  ) => Promise<Result<OpenBlob>>;
}
