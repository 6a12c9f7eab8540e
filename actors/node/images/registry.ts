// The port for external image registries.

import type { Result } from '../../../runtime/index.ts';
import type { OpenBlob } from '../../objects/images/engine-content.ts';
import type { RegistryCredentials } from '../../objects/images/image-store.ts';
import type { RegistryHost } from '../../objects/images/registry-host.ts';
import type { Stored } from '../../kinds/kinds.ts';

export interface RegistryLocation {
  readonly registry: string;
  readonly repository: string;
  /** URLs of servers to ask first. */
  readonly mirrors: readonly string[];
  readonly credentials?: Pick<RegistryCredentials, 'username' | 'password'> | undefined;
  /** The zone's Secret for its mirrors. */
  readonly secret?: Stored<'Secret'> | undefined;
  /** The servers that the container engine is configured with. Default: the registry, over HTTPS. */
  readonly engineHosts?: readonly RegistryHost[] | undefined;
  /** Identifies these servers, if they are others than the registry. A tag may then mean another image. */
  readonly via?: string | undefined;
  /** Whether only the container engine can tell what a tag means on this machine. */
  readonly isEngineOnly?: boolean;
}

/**
 * Errors are the registry's own, whatever its mirrors return: unauthorized, not-found, and unavailable if it does not
 * answer or reports a temporary failure. `details.isReachable` says whether any server answered, such as a mirror.
 */
export interface Registries {
  /**
   * The digest that this tag or digest currently resolves to. With `isHeadOnly`, no manifest is downloaded, which may
   * count as a pull, and the result is the reference itself if the registry names no digest.
   */
  readonly resolve: (
    location: RegistryLocation,
    reference: string,
    options?: { readonly isHeadOnly: boolean },
  ) => Promise<Result<string>>;
  readonly open: (
    location: RegistryLocation,
    kind: 'manifests' | 'blobs',
    digest: string,
    offset: number,
  ) => Promise<Result<OpenBlob>>;
}
