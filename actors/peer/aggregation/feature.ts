// The aggregation feature: checks whether the servers of APIServices are available.

import { availabilityDuty } from '../../zone/aggregation/availability-actor.ts';
import type { Feature } from '../feature.ts';

export const aggregationFeature: Feature = {
  duties: ({ parts, ask }) => [availabilityDuty(parts.objects, ask)],
};
