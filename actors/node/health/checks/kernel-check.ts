// Finds machines whose kernel lacks what containers need, or whose next kernel lacks what their volumes need.

import { lostModuleText } from '../../../objects/storage/next-kernel.ts';
import type { Check } from '../examination.ts';

export const kernelCheck: Check = ({ peers }) =>
  peers.flatMap(({ name, machine }) => {
    if (machine?.engines.includes('cri') !== true || machine.hasOverlay !== false) return [];
    return [
      {
        check: 'kernel',
        severity: 'note',
        peers: [name],
        sentence: `the kernel of ${name} has no overlay file system: container engines that rely on it cannot start containers`,
        remedy: 'modprobe overlay, and a line `overlay` in /etc/modules-load.d/skein.conf',
      },
    ];
  });

export const nextKernelCheck: Check = ({ peers }) =>
  peers.flatMap(({ name, machine }) =>
    (machine?.lostModules ?? []).map((lost) => ({
      check: 'kernel',
      severity: 'fault',
      peers: [name],
      sentence: `${name}'s ${lostModuleText(lost)}`,
      remedy: `before it reboots, ${lost.remedy}`,
    })),
  );
