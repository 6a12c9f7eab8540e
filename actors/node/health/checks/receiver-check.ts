// Finds alert receivers that cannot be reached.

import type { Check } from '../examination.ts';

export const receiverCheck: Check = ({ unreached = [] }) =>
  unreached.map(({ receiver, why }) => ({
    check: 'receivers',
    severity: 'fault',
    peers: [],
    about: receiver,
    sentence: `failed to send alerts to receiver ${receiver}: ${why}`,
    remedy: `fix the cause, then test it: skein alerts test ${receiver}`,
  }));
