// The engine's sandbox (pause) image. If it cannot be pulled, the built-in image takes its name, so that pods start.

import { createSingleFlight, ok } from '../../../../runtime/index.ts';
import type { Logger, Result, SkeinError } from '../../../../runtime/index.ts';
import type { ImportBuiltInImage } from './built-in-image.ts';
import type { CriClient } from './cri-client.ts';

/** The image is small. Behind a firewall that drops packets, the engine itself would wait for minutes. */
const PULL_TIMEOUT_MS = 15_000;
/** How containerd says that it could not pull its sandbox image. */
const NO_SANDBOX_IMAGE = /failed to get sandbox image "([^"]+)"/;

/** Undefined if the engine's status does not name it. */
export async function sandboxImageName(client: CriClient): Promise<Result<string | undefined>> {
  const told = await client.call('Status', { verbose: true });
  if (!told.ok) return told;
  return ok(/"sandboxImage":\s*"([^"]+)"/.exec(told.value.info['config'] ?? '')?.[1]);
}

/** Runs a request that creates a sandbox, and provides the image that it needs. */
export type WithSandboxImage = <T>(run: () => Promise<Result<T>>) => Promise<Result<T>>;

export function provideSandboxImage(
  client: CriClient,
  importBuiltIn: ImportBuiltInImage,
  log: Logger,
): WithSandboxImage {
  const pulling = createSingleFlight<void>();
  let hasCreatedSandbox = false;
  const replace = async (image: string, { message: why }: SkeinError): Promise<boolean> => {
    if (image.includes('@') || !(await importBuiltIn(image)).ok) return false;
    log.warn('the sandbox image cannot be pulled; using the built-in image', { image, why });
    return true;
  };
  /** Other errors are left to the request that follows. */
  const pullOrReplace = async (): Promise<void> => {
    const name = await sandboxImageName(client);
    if (!name.ok || name.value === undefined) return;
    const request = { image: { image: name.value } };
    const found = await client.call('ImageStatus', request);
    if (!found.ok || found.value.image !== null) return;
    const pulled = await client.call('PullImage', request, PULL_TIMEOUT_MS);
    if (!pulled.ok) await replace(name.value, pulled.error);
  };
  return async (run) => {
    if (!hasCreatedSandbox) await pulling('', pullOrReplace);
    const first = await run();
    hasCreatedSandbox ||= first.ok;
    if (first.ok) return first;
    // The image was removed since, or the engine names it only in this error.
    const [, image] = NO_SANDBOX_IMAGE.exec(first.error.message) ?? [];
    return image !== undefined && (await replace(image, first.error)) ? run() : first;
  };
}
