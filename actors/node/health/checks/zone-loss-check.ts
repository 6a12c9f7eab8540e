// Finds zones that lack the capacity to take over another zone's replicas if it is lost, and pending rollbacks.

import type { Check } from '../examination.ts';

export const zoneLossCheck: Check = ({ losses = [] }) =>
  losses.map(({ zone, other, missingMillis }) => ({
    check: 'zones',
    severity: 'note',
    peers: [],
    sentence: `if zone ${zone} is lost, ${other} lacks the capacity for its replicas: ${Number((missingMillis / 1_000).toPrecision(2))} CPUs are missing`,
    remedy: `add machines in ${other}, or run fewer replicas; skein evacuate ${zone} --plan shows which ones`,
  }));

export const federationCheck: Check = ({ federation = [] }) =>
  federation.map((problem) => ({ ...problem, peers: [] }));

export const rollbackCheck: Check = ({ rollbacks = [] }) =>
  rollbacks.map(({ namespace, home, zone }) => ({
    check: 'zones',
    severity: 'fault',
    peers: [],
    about: `${zone}/${namespace}`,
    sentence: `zone ${zone} has stopped mirroring the namespace ${namespace}: its home zone ${home} was restored or recovered with different contents`,
    remedy: `skein evacuate ${home} keeps the state of ${zone}; skein zones accept ${namespace} in ${zone} rolls that zone back`,
  }));
