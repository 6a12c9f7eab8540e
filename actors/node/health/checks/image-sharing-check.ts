// Finds machines whose container engine cannot use the zone's mirrors, loaded images or other peers' images.

import type { Check } from '../examination.ts';

export const imageSharingCheck: Check = ({ peers }) =>
  peers
    .filter(({ machine }) => machine?.imageSharing !== undefined)
    .map(({ name, machine }) => ({
      check: 'images',
      severity: 'note',
      peers: [name],
      sentence: `${name} gets no images from other peers, from the zone's mirrors or from skein images load: ${machine!.imageSharing}`,
      remedy:
        "give its container engine access to the images' registries, or see docs/reference/images.md",
    }));
