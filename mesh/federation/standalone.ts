// The federation interface of a peer that can reach no other zone.

import { failed, SkeinError } from '../../runtime/index.ts';
import type { FederationLinks } from './federation.ts';

export const standaloneLinks: FederationLinks & { readonly stop: () => void } = {
  zones: () => [],
  onZones: () => () => undefined,
  open: (zone) =>
    Promise.resolve(
      failed(new SkeinError('not-found', `cannot reach zone ${zone}: this zone is not federated`)),
    ),
  handle: () => () => undefined,
  stop: () => undefined,
};
