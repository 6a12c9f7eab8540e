// Outages of machines and links that may overlap: a machine or link works again when its last outage has ended.

import type { Machine, OwnerWorld } from './world.ts';

/** Ends an outage. Call it once. */
export type EndOutage = () => void;

export interface Outages {
  readonly powerOff: (machine: Machine) => EndOutage;
  /** Kills the peer. Its containers keep running. */
  readonly crash: (machine: Machine) => EndOutage;
  /** Stops the peer gracefully, as for an upgrade. */
  readonly stop: (machine: Machine) => EndOutage;
  readonly freeze: (machine: Machine) => EndOutage;
  /** Drops all packets in one direction. */
  readonly cut: (from: Machine, to: Machine) => EndOutage;
  /** Whether the zone has no working link to a running machine of another zone. */
  readonly isCutOff: (zone: string) => boolean;
}

export interface PowerSwitch {
  readonly cutPower: (machine: Machine) => void;
  /** Boots the machine if it is off, and starts its peer unless that runs. */
  readonly turnOn: (machine: Machine) => void;
}

const PEER_POWER: PowerSwitch = {
  cutPower: ({ cluster, member }) => {
    // A cluster cuts the power only of a machine whose peer runs.
    cluster.start(member);
    cluster.crash(member, 'power');
  },
  turnOn: ({ cluster, member }) => cluster.start(member),
};

export function createOutages(
  { zones, machines, spawn }: OwnerWorld,
  power: PowerSwitch = PEER_POWER,
): Outages {
  const counts = new Map<string, number>();
  const isActive = (key: string): boolean => (counts.get(key) ?? 0) > 0;
  const begin = (key: string, repair: () => void): EndOutage => {
    counts.set(key, (counts.get(key) ?? 0) + 1);
    return () => {
      counts.set(key, (counts.get(key) ?? 0) - 1);
      if (!isActive(key)) repair();
    };
  };
  const downKey = ({ member }: Machine): string => `down ${member.name}`;
  const frozenKey = ({ member }: Machine): string => `frozen ${member.name}`;
  const cutKey = (from: Machine, to: Machine): string =>
    `cut ${from.member.name} ${to.member.name}`;
  const canReach = (from: Machine, to: Machine): boolean =>
    ![downKey(to), frozenKey(to), cutKey(from, to), cutKey(to, from)].some(isActive);
  const keepDown = (machine: Machine): EndOutage =>
    begin(downKey(machine), () => power.turnOn(machine));

  return {
    powerOff: (machine) => {
      power.cutPower(machine);
      return keepDown(machine);
    },
    crash: (machine) => {
      machine.cluster.crash(machine.member);
      return keepDown(machine);
    },
    stop: (machine) => {
      const { cluster, member } = machine;
      const stopAndRestart = async (): Promise<void> => {
        await cluster.stop(member);
        if (!isActive(downKey(machine))) cluster.start(member);
      };
      const end = keepDown(machine);
      if (member.life?.host.status() === 'running') spawn(stopAndRestart());
      return end;
    },
    freeze: (machine) => {
      const { cluster, member } = machine;
      cluster.freeze(member);
      return begin(frozenKey(machine), () => cluster.resume(member));
    },
    cut: (from, to) => {
      const network = from.zone === to.zone ? from.cluster.network : zones.world.guests;
      const setCut = (isCut: boolean): void =>
        network?.setPath({ isCut }, from.member.name, to.member.name);
      setCut(true);
      return begin(cutKey(from, to), () => setCut(false));
    },
    isCutOff: (zone) =>
      !machines.some(
        (from) =>
          from.zone === zone && machines.some((to) => to.zone !== zone && canReach(from, to)),
      ),
  };
}
