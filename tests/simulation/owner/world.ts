// The owner's zones, and the loop that advances virtual time while the owner's script runs.

import type { PeerTimeouts } from '../../../actors/peer/peer-options.ts';
import type { Random } from '../../../runtime/index.ts';
import { call, type ApiAnswer } from '../api-client.ts';
import type { Cluster, Member } from '../cluster.ts';
import { raiseZones, type TiedZones } from '../federated-zones.ts';
import { ZONES, type Sequence, type Setup } from './sequence.ts';
import { createScriptWorld, type ScriptWorld } from './script-world.ts';
import { watchRealWork } from './real-work.ts';

/** Longer than every failover, so that events keep the order that they have in production. */
export const SHORT_STANDBY_TIMEOUT_MS = 70_000;

/** The term that a zone under load uses. */
const LONG_DUTY_LEASE_MS = 60_000;

export interface Machine {
  readonly name: string;
  readonly zone: string;
  readonly cluster: Cluster;
  readonly member: Member;
}

/** Its `run` advances virtual time. */
export interface OwnerWorld extends ScriptWorld {
  readonly zones: TiedZones;
  readonly machines: readonly Machine[];
  readonly random: Random;
  /** Reads from a zone's public API. The status is 0 if no peer responds. */
  readonly get: (zone: string, path: string) => Promise<ApiAnswer>;
}

export interface ScriptOptions extends Pick<WorldOptions, 'print'> {
  /** An empty directory for the laptop. */
  readonly home: string;
}

/** An owner who is ready to run a sequence. */
export interface OwnerScript {
  readonly world: OwnerWorld;
  readonly run: (onStep: () => void) => Promise<void>;
  readonly commandCount: () => number;
}

const RUN_LIMIT_MS = 24 * 3_600_000;
const NO_ANSWER: ApiAnswer = { status: 0, body: undefined, warnings: [] };

/** Duties keep their short leases wherever another machine could take them over. */
function timeoutsOf({ hasRealTimeouts, machines }: Setup): PeerTimeouts {
  if (hasRealTimeouts) return {};
  const standbyMs = SHORT_STANDBY_TIMEOUT_MS;
  return machines.some((count) => count > 1)
    ? { standbyMs }
    : { standbyMs, dutyLeaseMs: LONG_DUTY_LEASE_MS };
}

export async function openWorld(
  { seed, setup }: Sequence,
  print?: (line: string) => void,
): Promise<OwnerWorld> {
  const sizes = Object.fromEntries(ZONES.map((zone, index) => [zone, setup.machines[index] ?? 1]));
  const timeouts = timeoutsOf(setup);
  return createWorld(await raiseZones(seed, sizes, { geoVolumes: true, timeouts }), { print });
}

export interface WorldOptions {
  /** Receives the transcript. */
  readonly print?: ((line: string) => void) | undefined;
  /** Whether commands read and write real files, during which virtual time stands still. */
  readonly usesFiles?: boolean;
}

export function createWorld(
  zones: TiedZones,
  { print, usesFiles = false }: WorldOptions,
): OwnerWorld {
  const { simulation } = zones.world;
  const { clock, random } = simulation.peer('owner');

  const advanceUntil = async (hasEnded: () => boolean): Promise<void> => {
    const realWork = usesFiles ? watchRealWork() : undefined;
    const until = (): boolean => hasEnded() || realWork?.isRunning() === true;
    try {
      while (!hasEnded()) {
        if (!(await simulation.run({ until, limitMs: RUN_LIMIT_MS })))
          throw new Error("the owner's script does not end");
        await realWork?.untilDone();
      }
    } finally {
      realWork?.stopWatching();
    }
  };

  return {
    ...createScriptWorld({ clock, nowMs: simulation.nowMs, advanceUntil, print }),
    zones,
    machines: [...zones.zones].flatMap(([zone, cluster]) =>
      cluster.members().map((member) => ({ name: member.name, zone, cluster, member })),
    ),
    random,
    get: async (zone, path) => {
      const [member] = zones.of(zone).up();
      return member === undefined
        ? NO_ANSWER
        : call(zones.of(zone), member, { method: 'GET', path });
    },
  };
}
