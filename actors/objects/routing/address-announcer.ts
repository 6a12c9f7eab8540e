// The port through which this machine takes an address of its LAN, and tells its neighbours.

import type { Result } from '../../../runtime/index.ts';

export interface AddressAnnouncer {
  /** Whether a network of this machine has the address, so that its neighbours look for it there. */
  readonly canHold: (address: string) => boolean;
  /**
   * Takes the address, or keeps it, for so long. Then the kernel lets go of it by itself, even if this peer was killed.
   * Errors have messages for people.
   */
  readonly hold: (address: string, seconds: number) => Promise<Result<void>>;
  /** Has the neighbours learn that the address is here now. What cannot be sent is lost. */
  readonly announce: (address: string) => void;
}
