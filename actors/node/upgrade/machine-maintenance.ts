// The port through which a peer replaces its own executable, and reboots its machine.

import type { Readable } from 'node:stream';
import type { Result } from '../../../runtime/index.ts';
import type { LostModule } from '../../objects/storage/next-kernel.ts';
import type { PlannedRelease } from '../../objects/upgrade/maintenance.ts';
import type { LoadedBlobs } from '../images/loaded-blobs.ts';

/** The last upgrade of this machine, as its supervisor has recorded it. */
export interface LocalUpgrade {
  readonly id: string;
  readonly state: 'installing' | 'done' | 'failed';
  readonly why?: string | undefined;
}

export interface MachineMaintenance {
  /** Why the zone may not reboot this machine. */
  readonly rebootRefusal: string | undefined;
  /** The modules for volumes that are loaded now, and that the machine's next kernel lacks. */
  readonly lostModules: () => readonly LostModule[];
  /** Why the zone may not replace the executable. */
  readonly upgradeRefusal: string | undefined;
  readonly architecture: string;
  /** Differs after each boot. */
  readonly boot: string;
  readonly blobs: Omit<LoadedBlobs, 'sentBy'>;
  /** The executable that runs, and when it was installed. */
  readonly executable: () => Promise<{ readonly digest: string; readonly installedAtMs: number }>;
  /** Undefined unless the peer runs the single executable. */
  readonly readExecutable: () => Readable | undefined;
  readonly lastUpgrade: () => Promise<LocalUpgrade | undefined>;
  /** Verifies the executable in the blob, and starts a supervisor that installs it and outlives this peer. */
  readonly install: (id: string, release: PlannedRelease) => Promise<Result<unknown>>;
  /** The program that blocks a shutdown now, such as apt, with its reason. */
  readonly shutdownInhibitor: () => Promise<string | undefined>;
  readonly reboot: () => Promise<Result<unknown>>;
}
