// The port to a driver's images, shaped after CRI v1's ImageService.

import type { Result } from '../../../runtime/index.ts';
import type { EngineContent } from './engine-content.ts';
import type { RegistryHost } from './registry-host.ts';

export interface HeldImage {
  /** The hash of the content, which `ContainerConfig.image` contains. */
  readonly id: string;
  /** Names such as `busybox:1.36`, with a registry if one was given. */
  readonly tags: readonly string[];
  /** Names such as `registry/name@sha256:…`. */
  readonly digests: readonly string[];
  readonly sizeBytes: number;
  /** The image's default user: a number, or a name that only the image can resolve. */
  readonly user?: number | string;
  /** Whether the container engine forbids removing the image. */
  readonly isPinned: boolean;
  /** Set if this machine cannot run the image natively. Absent in lists. */
  readonly mismatch?: { readonly image: string; readonly machine: string };
}

/** An image that was pulled just now. */
export interface PulledImage extends HeldImage {
  /** A warning for users, such as that the image may be outdated. */
  readonly warning?: string;
}

/** The credentials for a registry, from a pull secret. */
export interface RegistryCredentials {
  readonly username: string;
  readonly password: string;
  /**
   * The name and revision of the Secret that holds the credentials. No other field of the credentials may be stored.
   */
  readonly source?: string;
  /** The URL of the only server that may see the credentials; absent for the image's registry. */
  readonly server?: string;
}

export interface ImageStore {
  /** The reference by which the pods of a namespace get an image. Default: the name in their manifest. */
  readonly referenceIn?: (namespace: string, image: string) => string;
  /** Whether the pods of a namespace may use an image under this name. Default: they may. */
  readonly isUsableIn?: (namespace: string, image: string) => boolean;
  /** Finds an image by reference, digest or id; undefined if the image is not on this machine. */
  readonly find: (image: string) => Promise<Result<HeldImage | undefined>>;
  /**
   * Resolves once the image is on this machine. Concurrent pulls of the same image are shared. Errors: not-found,
   * unauthorized, invalid (a malformed reference), unavailable (registry or disk). `mustBeNew` means that the tag must
   * be resolved again, even if the image is present.
   */
  readonly pull: (
    image: string,
    credentials: RegistryCredentials | undefined,
    mustBeNew?: boolean,
  ) => Promise<Result<PulledImage>>;
  /**
   * Gets an image that its registry now refuses from other machines, if the registry has once accepted one of these
   * credentials for it. The error is unauthorized if it has not.
   */
  readonly pullFromPeers?: (
    image: string,
    credentials: readonly RegistryCredentials[],
  ) => Promise<Result<HeldImage>>;
  readonly list: () => Promise<Result<readonly HeldImage[]>>;
  /** Also succeeds when the image does not exist. */
  readonly remove: (id: string) => Promise<Result<void>>;
  /** The directory of the images, and the space they use. */
  readonly usage: () => Promise<Result<{ readonly path: string; readonly usedBytes: number }>>;
  /** Whether this machine's configuration selects another server or credentials for a registry, or may do so. */
  readonly overridesRegistry?: (registry: string) => Promise<boolean>;
  /** The servers that the engine is configured to ask for a registry. Undefined if the peer cannot do the same. */
  readonly registryHosts?: (registry: string) => Promise<readonly RegistryHost[] | undefined>;
  /** Runs a pull from a loopback address, and meanwhile exempts that address from the engine's catch-all mirror. */
  readonly withoutMirror?: <T>(
    address: string,
    pull: () => Promise<Result<T>>,
  ) => Promise<Result<T>>;
  /** The images' blobs; absent if the engine does not expose them. */
  readonly content?: EngineContent;
}
