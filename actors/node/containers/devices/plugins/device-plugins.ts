// The port for the DRA drivers on this machine.

import type { Result } from '../../../../../runtime/index.ts';
import type { ClaimRecord, PreparedDevice } from '../claim-records.ts';

export type NamedClaim = Pick<ClaimRecord, 'namespace' | 'name' | 'uid'>;

export interface DevicePlugin {
  readonly prepare: (claim: NamedClaim) => Promise<Result<readonly PreparedDevice[]>>;
  readonly unprepare: (claim: NamedClaim) => Promise<Result<void>>;
}

export interface DevicePlugins {
  /** Undefined while no such driver is registered. */
  readonly find: (driver: string) => DevicePlugin | undefined;
  readonly close: () => void;
}

/** The implementation for a peer that does not discover DRA drivers. */
export const NO_PLUGINS: DevicePlugins = { find: () => undefined, close: () => undefined };
