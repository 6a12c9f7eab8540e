// Finds alert receivers that cannot be reached.

import type { Check } from '../finding.ts';

export const receiverCheck: Check = ({ unreached = [] }) =>
  unreached.map(({ receiver, why }) => ({
    check: 'receivers',
    severity: 'fault',
    peers: [],
    about: receiver,
    sentence: `receiver ${receiver} was not told of alerts: ${why}`,
    remedy: `mend that, and try it: skein alerts test ${receiver}`,
  }));
