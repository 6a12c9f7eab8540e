// The port through which this machine claims an address on its LAN and announces it to its neighbours.

import type { Result } from '../../../runtime/index.ts';

export interface AddressAnnouncer {
  /** Whether the address is in one of this machine's subnets, so that neighbours look for it there. */
  readonly canHold: (address: string) => boolean;
  /**
   * Claims or renews the address for this many seconds. After that time the kernel removes the address, even if this
   * peer was killed. Error messages are meant for users.
   */
  readonly hold: (address: string, seconds: number) => Promise<Result<void>>;
  /**
   * Announces to the neighbours that the address is now on this machine. Announcements that cannot be sent are dropped.
   */
  readonly announce: (address: string) => void;
}
