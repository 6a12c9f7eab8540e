// Reports the zones that a result lacks, so that a partial result never looks complete. Pure.

import { z } from 'zod';
import { warningHeader } from '../reads/revisions.ts';
import type { Headers } from '../request/api-request.ts';
import { textIn, type ZoneAnswer, type ZoneClient } from './zone-client.ts';
import { ZONES_HEADER } from './zone-scope.ts';
import { apiWarning } from '../warning-codes.ts';

/** Lists `ZONE=REASON` for programs. People get a Warning header. */
const MISSING_HEADER = 'skein-missing-zones';
/** The most warnings of zones that are passed on, and the length of each. */
const WARNINGS_LIMIT = 16;
const WARNING_LENGTH_LIMIT = 400;

export const missingZoneSchema = z.object({
  zone: z.string(),
  reason: z.enum(['unreachable', 'refused', 'limited', 'crowded', 'failed']),
  detail: z.string().optional(),
});
export type MissingZone = z.infer<typeof missingZoneSchema>;

/** Why an unsuccessful answer contributes nothing. */
export function missingOf({ zone, status, body, problem }: ZoneAnswer): MissingZone {
  if (problem !== undefined) return { zone, reason: problem };
  if (status === 401 || status === 403) return { zone, reason: 'refused' };
  const detail = (textIn(body['message']) || `status ${status}`).slice(0, WARNING_LENGTH_LIMIT);
  return { zone, reason: 'failed', detail };
}

type Asker = Pick<ZoneClient, 'view' | 'user'>;

function grantText(zone: string, { view: { self }, user }: Asker): string {
  const [, origin = self] = /^zone:([^:]+):/.exec(user.name) ?? [];
  if (zone === self && origin === self) return 'ask an administrator for a role';
  const masters = origin === self ? 'system:masters' : `zone:${origin}:system:masters`;
  const name = zone === self ? user.name : `zone:${self}:${user.name}`;
  if (!user.groups.includes(masters)) return `an administrator there can bind a role to ${name}`;
  const allowed = [...new Set([origin, self])].filter((one) => one !== zone);
  return `an administrator there can run \`skein zones allow ${allowed.join(' ')}\``;
}

/** Names the zone and the remedy. */
export function missingText({ zone, reason, detail }: MissingZone, asker: Asker): string {
  switch (reason) {
    case 'unreachable':
      return `zone ${zone} is unreachable: \`skein zones\` shows its state`;
    case 'refused':
      return `zone ${zone} refused the request: ${grantText(zone, asker)}`;
    case 'limited':
      return `zone ${zone} shows only the namespaces in which you have a role: ${grantText(zone, asker)}`;
    case 'crowded':
      return `zone ${zone} has too many spread namespaces for one request: name a namespace`;
    case 'failed':
      return `zone ${zone} failed: ${detail}`;
  }
}

/** The headers of a merged response. `answers` contribute their own warnings. */
export function zoneHeaders(
  asker: Asker,
  zones: readonly string[],
  missing: readonly MissingZone[],
  answers: readonly Pick<ZoneAnswer, 'zone' | 'warnings'>[] = [],
): Headers {
  const each = [...new Map(missing.map((one) => [one.zone, one])).values()];
  const passed = answers.flatMap(({ zone, warnings }) =>
    warnings.map((text) => `zone ${zone}: ${text.slice(0, WARNING_LENGTH_LIMIT)}`),
  );
  const warnings = [
    ...each.map((one) =>
      apiWarning('incomplete', `the result is incomplete: ${missingText(one, asker)}`),
    ),
    ...[...new Set(passed)].slice(0, WARNINGS_LIMIT),
  ];
  return {
    [ZONES_HEADER]: zones.join(','),
    ...(each.length > 0 && {
      [MISSING_HEADER]: each.map(({ zone, reason }) => `${zone}=${reason}`).join(','),
    }),
    ...(warnings.length > 0 && { warning: warnings.map(warningHeader) }),
  };
}
