// Translates a service's GPU requests into the extended resources of the vendors' device plugins.

import type { ServiceContext } from './context.ts';

const RESOURCES: ReadonlyMap<string, string> = new Map([
  ['nvidia', 'nvidia.com/gpu'],
  ['amd', 'amd.com/gpu'],
]);

export function gpuLimits({
  service,
  warn,
  error,
}: ServiceContext): Readonly<Record<string, string>> {
  const reserved = service.deploy?.resources?.reservations?.devices ?? [];
  const requests = [
    ...(service.gpus ?? []).map((one, index) => [one, ['gpus', index]] as const),
    ...reserved.map(
      (one, index) => [one, ['deploy', 'resources', 'reservations', 'devices', index]] as const,
    ),
  ];
  const counts = new Map<string, number>();
  for (const [{ driver, count = 1, capabilities = [] }, at] of requests) {
    const isGpu = driver !== undefined || at[0] === 'gpus' || capabilities.includes('gpu');
    const resource = isGpu ? RESOURCES.get(driver || 'nvidia') : undefined;
    if (resource === undefined) {
      error(
        at,
        `asks for devices that Skein cannot name: set the driver to ${[...RESOURCES.keys()].join(' or ')}`,
      );
      continue;
    }
    if (count < 0)
      warn(
        'one-gpu',
        at,
        'asks for all GPUs, and gets one that no other service shares: set `count` for more',
      );
    counts.set(resource, (counts.get(resource) ?? 0) + Math.abs(count));
  }
  return Object.fromEntries([...counts].map(([resource, count]) => [resource, String(count)]));
}
