// The error that is returned while no peer with the cluster's authority can be reached.

import { SkeinError } from '../../../runtime/index.ts';

export const notReady = (): SkeinError =>
  new SkeinError(
    'unavailable',
    "no peer that holds the cluster's certificate authority is reachable right now: try again",
  );
