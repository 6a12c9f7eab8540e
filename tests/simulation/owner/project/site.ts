// What the owner of a project needs of its machines and its laptop, whether they are simulated or installed.

import type { Node, PersistentVolumeClaim, Pod } from 'kubernetes-types/core/v1.d.ts';
import type { Deployment } from 'kubernetes-types/apps/v1.d.ts';
import type { CommandResult, Disturbance } from '../command-process.ts';
import type { Faults } from '../faults.ts';
import type { Database } from '../operations/database.ts';
import type { ScriptWorld } from '../script-world.ts';
import type { ProjectPrograms } from './project-files.ts';

/** The machines of each zone that a sequence may add. */
export const MACHINE_COUNTS: Readonly<Record<string, number>> = { aws: 6, office: 2, paris: 2 };

/** When the owner presses Ctrl-C. It is longer than the timeouts that the owner gives its commands. */
export const INTERRUPT_AFTER_MS = 600_000;

/** The release that `machines add` installs. The peer of the release `crashing` never starts. */
export const FIRST_RELEASE = 'release';
export const LATER_RELEASES = ['sound', 'later', 'last'] as const;
export type ReleaseName = typeof FIRST_RELEASE | (typeof LATER_RELEASES)[number] | 'crashing';

export const archiveOf = (release: ReleaseName): string => `${release}.tar.gz`;

export interface SiteMachine {
  readonly name: string;
  readonly zone: string;
  /** `left`: its peer has left the zone, and it still has Skein. `gone`: it is purged or destroyed. */
  readonly state: () => 'bare' | 'installed' | 'left' | 'gone';
  readonly runsPeer: () => boolean;
  readonly boots: () => number;
  /** The reboots that it has begun without a power cut. */
  readonly reboots: () => number;
  readonly hasRelease: (release: ReleaseName) => Promise<boolean>;
}

export interface RunningServices {
  /** The machines on which a container of the service runs. */
  readonly machinesOf: (service: string) => readonly SiteMachine[];
  /** The machines whose `web` is ready to serve. */
  readonly servingMachines: () => readonly SiteMachine[];
  /** Called after a container has stopped. */
  readonly onStop: (listener: () => void) => void;
}

export interface ListedObjects {
  readonly nodes: Node;
  readonly pods: Pod;
  readonly persistentvolumeclaims: PersistentVolumeClaim;
  readonly deployments: Deployment;
}

export interface ProjectSite {
  readonly world: ScriptWorld;
  readonly machines: readonly SiteMachine[];
  /** The laptop's home folder, which is also that of the project. It has the archive of the first release. */
  readonly home: string;
  /** Whether the machines have DRBD, which the goal `machine` needs. */
  readonly canReplicate: boolean;
  /** Whether the machines can write scheduled backups below `home`. */
  readonly sharesHome: boolean;
  readonly programs: ProjectPrograms;
  /** Runs `skein LINE` on the laptop, with whatever login it has. */
  readonly skein: (line: string, disturbance?: Disturbance) => Promise<CommandResult>;
  readonly commandCount: () => number;
  readonly writeArchive: (release: ReleaseName) => Promise<void>;
  /** Lists the objects of all namespaces without the laptop. Empty if the zone does not respond. */
  readonly list: <R extends keyof ListedObjects>(
    zone: string,
    resource: R,
  ) => Promise<readonly ListedObjects[R][]>;
  readonly hasQuorum: (zone: string) => Promise<boolean>;
  readonly database: Database<SiteMachine>;
  readonly services: RunningServices;
  /** The names of the machines whose proxies hold requests now. Absent where that cannot be seen. */
  readonly holdingMachines?: () => readonly string[];
  /** `off`, `crash`, `stop-peer`, `refuse-reboots`, and `destroy`, which is never repaired. */
  readonly faults: Faults;
}
