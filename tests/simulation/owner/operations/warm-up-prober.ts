// Lets simulated containers take time to become ready: the health check `warm-up MS` passes once one has run that long.

import type { PeerPorts } from '../../../../actors/peer/peer-ports.ts';
import type { Clock } from '../../../../runtime/index.ts';

type CreateProber = PeerPorts['pods']['createProber'];

export const withWarmUp =
  (createProber: CreateProber, clock: Clock): CreateProber =>
  (driver, ...rest) => {
    const prober = createProber(driver, ...rest);
    return {
      probe: async (target, ...options) => {
        if (target.type === 'exec' && target.command[0] === 'warm-up') {
          const containers = await driver.containers();
          const container = containers.ok
            ? containers.value.find(({ id }) => id === target.containerId)
            : undefined;
          const ageMs = clock.wallMs() - (container?.startedAtMs ?? Infinity);
          if (ageMs < Number(target.command[1])) return 'it is warming up';
        }
        return prober.probe(target, ...options);
      },
    };
  };
