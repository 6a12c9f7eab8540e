// The schema of the charter, for the stored record and for charters from other zones. `charter.ts` explains the fields.
//
// The order of the fields is the order in which every zone serialises them, so it must not change.

import { z } from 'zod';
import { delegatedDomains } from '../global-dns/delegated-domain.ts';

const name = z.string().regex(/^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/, 'must be a DNS label');

const primarySchema = z.looseObject({
  zone: name,
  standby: name.optional(),
  claims: z.record(
    z.string(),
    z.looseObject({
      // The id names a file on the standby's machine.
      id: z.string().regex(/^[a-z0-9][-.a-z0-9]{0,252}$/),
      storage: z.string(),
      className: z.string(),
      accessModes: z.array(z.string()),
      reclaimPolicy: z.string(),
      promoted: z.looseObject({ term: z.int().min(1), snapshot: z.string() }).optional(),
    }),
  ),
  statefulSets: z.array(z.string()),
  fence: z.looseObject({ maxDataLossMs: z.number(), version: z.int() }).optional(),
  move: z.looseObject({ to: name }).optional(),
  takeover: z.looseObject({ version: z.int(), from: name, fencedMs: z.number() }).optional(),
});

/** The charter's schema. Fields that only newer releases know are preserved. */
export const charterShape: z.ZodType = z.looseObject({
  epoch: z.number().int().min(1),
  recoveries: z
    .array(z.object({ zone: name, after: z.number().int(), atMs: z.number() }))
    .optional(),
  version: z.number().int().min(1),
  voters: z.array(name),
  votersBefore: z.array(name).optional(),
  zones: z.record(
    name,
    z.looseObject({
      cluster: z.string(),
      membershipKey: z.string(),
      apiAuthority: z.string(),
      addresses: z.array(z.string()),
      isWitness: z.literal(true).optional(),
      isDrained: z.literal(true).optional(),
    }),
  ),
  namespaces: z.record(
    name,
    z.looseObject({
      home: name,
      term: z.number().int().min(1),
      zones: z.array(name).optional(),
      writers: primarySchema.optional(),
    }),
  ),
  domains: delegatedDomains.optional(),
});
