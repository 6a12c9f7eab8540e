// The port for the CSI (Container Storage Interface) drivers on this machine.

import type { Result } from '../../../../runtime/index.ts';
import type { Given } from '../../containers/cri/cri-client.ts';
import type { CsiCalls, NodeServiceCapabilityRPCType } from './messages.generated.ts';

export type CsiCallName = keyof CsiCalls;

/**
 * Errors: not-found, invalid, unsupported (the driver lacks this call), overloaded, timeout, and unavailable. After the
 * last two, the call may still have taken effect.
 */
export type CallDriver = <Name extends CsiCallName>(
  name: Name,
  request: Given<CsiCalls[Name]['request']>,
) => Promise<Result<CsiCalls[Name]['response']>>;

/** A driver's `NodeGetInfo` for this machine. */
export interface DriverOnNode {
  readonly name: string;
  /** The CSI driver's id for this node. */
  readonly nodeId: string;
  /** The most volumes that this machine can have; 0 for no limit. */
  readonly volumeLimit: number;
  /** The machine's topology labels. */
  readonly topology: Readonly<Record<string, string>>;
}

export interface CsiDriver extends DriverOnNode {
  readonly can: ReadonlySet<NodeServiceCapabilityRPCType>;
  readonly call: CallDriver;
}

/** Publishes this machine's drivers to the zone. */
export interface DriverRegister {
  /**
   * Registers a driver, which may be used once this resolves. Error: invalid, if it conflicts with what the store has.
   */
  readonly welcome: (driver: DriverOnNode) => Promise<Result<void>>;
  /** Deregisters all drivers except the named ones. Called every second, and writes only changes. */
  readonly keepOnly: (names: readonly string[]) => Promise<Result<void>>;
}

export interface CsiDrivers {
  /** Undefined while no such driver is registered. */
  readonly find: (name: string) => CsiDriver | undefined;
  readonly close: () => void;
}

/** Manages the directories of volumes, below the root directory that CSI drivers share with the node. */
export interface DriverDirectories {
  readonly root: string;
  readonly make: (path: string) => Promise<Result<void>>;
  /**
   * Removes the file or directory that a CSI driver has left at the path, if it is empty, and its empty parent
   * directories.
   */
  readonly remove: (path: string) => Promise<Result<void>>;
}
