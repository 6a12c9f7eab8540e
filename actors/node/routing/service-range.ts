// The port that makes cluster addresses reachable on this machine.

import type { Result } from '../../../runtime/index.ts';

/**
 * Makes a range of cluster IPs, such as `10.96.0.0/12`, local to this machine, so that its pods' connections to them
 * arrive here. Idempotent. Error messages are for users and include a remedy.
 */
export type OpenServiceRange = (range: string) => Promise<Result<void>>;
