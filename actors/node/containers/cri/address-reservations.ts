// Restores the reservations of the CNI plugin host-local for the pods that run, so that no new pod gets their addresses.

import { mkdir, writeFile } from 'node:fs/promises';
import { isIP } from 'node:net';
import { join } from 'node:path';
import { ok, type Result } from '../../../../runtime/index.ts';
import type { CriClient } from './cri-client.ts';

/**
 * `directory` has a file for each address, with the sandbox and the interface that have it. Release 0.2.0 deleted that
 * directory whenever its peer restarted.
 */
export async function reserveAddresses(
  { call }: Pick<CriClient, 'call'>,
  directory: string,
): Promise<Result<void>> {
  const sandboxes = await call('ListPodSandbox', {});
  if (!sandboxes.ok) return sandboxes;
  for (const { id } of sandboxes.value.items.filter(({ state }) => state === 'SANDBOX_READY')) {
    const response = await call('PodSandboxStatus', { podSandboxId: id });
    // The pod may have ended meanwhile.
    const network = response.ok ? response.value.status?.network : undefined;
    const addresses = network ? [network, ...network.additionalIps].map(({ ip }) => ip) : [];
    for (const address of addresses.filter((ip) => isIP(ip) !== 0)) {
      await mkdir(directory, { recursive: true });
      await writeFile(join(directory, address), `${id}\r\neth0`, { flag: 'wx' }).catch(
        (error: NodeJS.ErrnoException) => {
          if (error.code !== 'EEXIST') throw error;
        },
      );
    }
  }
  return ok(undefined);
}
