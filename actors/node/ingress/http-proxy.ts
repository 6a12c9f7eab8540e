// The proxy that answers HTTP requests from outside on this machine.

import type { Result } from '../../../runtime/index.ts';
import type { ProxySite } from './proxy-site.ts';

export interface HttpProxy {
  /**
   * Serves this from now on, without a lost request. Starts the proxy if it does not run; it goes on when the peer ends.
   * Errors: not-found (the program is missing), conflict (a port is taken), forbidden (this user may not have a port),
   * invalid (the configuration is refused), unavailable. If all others can be served without what is to blame, its marks
   * are in the details as `refused`, one on each line.
   */
  readonly serve: (site: ProxySite) => Promise<Result<void>>;
  /** Calls when the proxy has ended and nobody wanted that. Returns a function that stops it. */
  readonly onEnd: (ended: () => void) => () => void;
  /** Ends the proxy if it runs. Requests under way are answered. */
  readonly end: () => Promise<Result<void>>;
}
