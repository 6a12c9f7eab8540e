// Finds replicated volumes whose data is on only one machine, and machines that cannot hold volume replicas.

import type { Check } from '../examination.ts';

export const volumeReplicaCheck: Check = ({ lonely = [], unfit = [] }) => [
  ...lonely.map(({ claim, why }) => ({
    check: 'copies',
    severity: 'fault' as const,
    peers: [],
    about: claim,
    sentence: `claim ${claim} has one replica instead of two: ${why}`,
    remedy:
      'bring the other machine back, or set up a third one for volume replicas: see docs/concepts/storage.md',
  })),
  ...unfit.map(({ node, missing }) => {
    const [sentence, remedy] = missing.split(/: (.*)/, 2) as [string, string | undefined];
    return {
      check: 'copies',
      severity: 'note' as const,
      peers: [node],
      sentence: `${node} cannot store volume replicas: ${sentence}`,
      ...(remedy !== undefined && { remedy }),
    };
  }),
];
