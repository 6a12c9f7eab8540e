// Finds single-writer pods that cannot be replaced until a person confirms that the old one has ended.

import type { Check } from '../examination.ts';

export const singleWriterCheck: Check = ({ waiting }) =>
  waiting.map(({ pod, node, remedy }) => ({
    check: 'single writers',
    severity: 'fault',
    peers: [node],
    about: pod,
    sentence: `${pod} is not replaced: node ${node} is lost, and it may still run there`,
    remedy,
  }));
