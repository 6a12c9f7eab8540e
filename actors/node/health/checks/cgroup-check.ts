// Finds machines that cannot enforce the resource limits of pods.

import type { Check } from '../examination.ts';

const NEEDED = ['cpu', 'memory', 'pids'];

export const cgroupCheck: Check = ({ peers }) =>
  peers.flatMap(({ name, machine }) => {
    const { engines = [], controllers = NEEDED } = machine ?? {};
    const missing = NEEDED.filter((one) => !controllers.includes(one));
    if (engines.length === 0 || missing.length === 0) return [];
    return [
      {
        check: 'control groups',
        severity: engines.includes('cri') ? 'fault' : 'note',
        peers: [name],
        sentence: `${name} has no cgroup controllers for ${missing.join(', ')}: pod limits are not enforced there`,
        remedy: 'mount cgroup2 at /sys/fs/cgroup, or boot with cgroup_enable=memory',
      },
    ];
  });
