// Reads the CPU and memory use of containers from the engine.

import type { ContainerUsage } from '../driver/container-driver.ts';
import type { CriClient } from './cri-client.ts';
import { milliseconds } from './engine-status.ts';
import { LABEL } from './sandbox-config.ts';

/** For this peer's running containers; empty while the engine is down. */
export async function readUsage(
  client: CriClient,
  owner: string,
): Promise<readonly ContainerUsage[]> {
  const filter = { labelSelector: { [LABEL.owner]: owner } };
  const response = await client.call('ListContainerStats', { filter });
  if (!response.ok) return [];
  return response.value.stats.flatMap(({ attributes, cpu, memory, writableLayer }) => {
    // Without a timestamp the container is not running.
    if (attributes === null || cpu === null || cpu.timestamp === 0) return [];
    return [
      {
        podUid: attributes.labels[LABEL.podUid] ?? '',
        name: attributes.metadata?.name ?? '',
        cpuMs: milliseconds(cpu.usageCoreNanoSeconds?.value ?? 0),
        memoryBytes: memory?.workingSetBytes?.value ?? 0,
        diskBytes: writableLayer?.usedBytes?.value ?? 0,
      },
    ];
  });
}
