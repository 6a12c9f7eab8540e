// The flags of `up` and `join` about the ranges of a new zone.

import type { HostOptions } from '../../../actors/index.ts';
import { wrongUsage } from '../../shell/failure.ts';
import type { Arguments, FlagDefinitions } from '../../shell/flags.ts';

export const rangeFlags: FlagDefinitions = {
  'service-range': {
    value: 'RANGE',
    help: 'addresses of Services in a new cluster (default: a free one, 10.96.0.0/12)',
  },
  'pod-range': {
    value: 'RANGE',
    help: 'addresses of its pods (default: a free one, 10.244.0.0/16)',
  },
  'ip-families': {
    value: 'FAMILIES',
    help: 'IPv4, IPv6, or both with the main one first: IPv4,IPv6 (default: detected)',
  },
};

const FAMILIES = ['IPv4', 'IPv6'] as const;

const listOf = (text: string | undefined): readonly string[] | undefined =>
  text?.split(',').map((item) => item.trim());

/** The address ranges from the flags. Undefined if no range is given, so that the first peer chooses the ranges. */
export function rangesOf(args: Arguments): HostOptions['ranges'] {
  const text = args.text('ip-families');
  const families = listOf(text)?.map((item) => {
    const known = FAMILIES.find((family) => family.toLowerCase() === item.toLowerCase());
    if (known !== undefined) return known;
    throw wrongUsage(
      `--ip-families ${JSON.stringify(text)} is not IPv4, IPv6, IPv4,IPv6 or IPv6,IPv4.`,
    );
  });
  const requested = {
    services: listOf(args.text('service-range')),
    pods: listOf(args.text('pod-range')),
    families,
  };
  return Object.values(requested).every((one) => one === undefined) ? undefined : requested;
}
