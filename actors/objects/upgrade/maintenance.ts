// The records and gossiped facts of maintenance that the zone carries out on its machines: upgrades and reboots.

import { z } from 'zod';
import { defineRecord, type RecordValue, type StoreView } from '../../../consensus/index.ts';
import type { Member } from '../../../mesh/index.ts';
import { isDigest } from '../images/engine-content.ts';

export const ROLLOUTS = 'upgraderollouts';
export const REBOOTS = 'reboots';

const digest = z.string().refine(isDigest, 'must be sha256:HEX');

export const rolloutSpec = z.object({
  version: z.string().regex(/^[\w.+-]{1,64}$/),
  releases: z
    .array(
      z.object({
        architecture: z.enum(['x64', 'arm64']),
        /** Of the executable. */
        digest,
        /** Of the executable compressed with gzip, which is what peers send each other. */
        blob: digest,
      }),
    )
    .min(1)
    .max(2),
  /** The upgrade begins when this upgrade of another zone is complete. */
  after: z.object({ zone: z.string().max(253), id: z.string().max(64) }).optional(),
});

const planSchema = rolloutSpec.extend({
  id: z.string(),
  by: z.string(),
  startedAtMs: z.number(),
  /** The peer to which the blobs were uploaded. */
  holder: z.string(),
});
export type RolloutPlan = RecordValue<typeof planSchema>;
export type PlannedRelease = RolloutPlan['releases'][number];

/** What an administrator has asked for. It stays, so that machines which are off catch up. */
export const planRecord = defineRecord('/skein/maintenance/upgrade/plan', planSchema);

const progressSchema = z.object({
  /** The id of the plan. */
  id: z.string(),
  /** The peers whose turn it is. */
  batch: z.array(z.string()).readonly(),
  sinceMs: z.number(),
  /** How many peers without a vote the last batch could have. */
  width: z.number(),
  /** Why no further peer is upgraded. */
  stopped: z.string().optional(),
  /** Set once every live peer has had its turn. */
  isComplete: z.literal(true).optional(),
});
export type RolloutProgress = RecordValue<typeof progressSchema>;

export const progressRecord = defineRecord('/skein/maintenance/upgrade/progress', progressSchema);

/** One record for the zone, so that one machine reboots at a time. The peer reboots while it is in that boot. */
export const rebootRecord = defineRecord(
  '/skein/maintenance/reboot',
  z.object({
    peer: z.string(),
    /** Empty after a failure, so that no release acts on the request again. */
    boot: z.string(),
    by: z.string(),
    /** When the request expires. Absent in those of releases up to 0.4.0. */
    untilMs: z.number().optional(),
    /** Why the machine has not rebooted. Written by its peer. */
    failure: z.string().optional(),
    /** The program that inhibits the shutdown, while the peer keeps trying. Written by its peer. */
    inhibitor: z.string().optional(),
  }),
);

/** Longer than the shutdown of a machine. */
export const REBOOT_TIMEOUT_MS = 300_000;

/** Whether peers are installing a release now. */
export function isUpgrading(records: Pick<StoreView, 'get'>): boolean {
  const progress = progressRecord.read(records);
  const isPlanned = progress !== undefined && progress.id === planRecord.read(records)?.id;
  return isPlanned && progress.stopped === undefined && progress.batch.length > 0;
}

const reportSchema = z.object({
  id: z.string(),
  /** `skipped`: the machine cannot or may not be upgraded in this way, or was changed by hand since. */
  state: z.enum(['waiting', 'installing', 'done', 'failed', 'skipped']),
  why: z.string().max(1_000).optional(),
  /** The blob that the peer can send to others. */
  blob: z.string().optional(),
});
export type UpgradeReport = z.infer<typeof reportSchema>;

/** What a peer has published about this plan. */
export function reportOf(
  member: Member | undefined,
  { id }: Pick<RolloutPlan, 'id'>,
): UpgradeReport | undefined {
  const report = reportSchema.safeParse(member?.facts['upgrade']).data;
  return report?.id === id ? report : undefined;
}

const bootSchema = z.object({ id: z.string(), refusal: z.string().optional() });

/** Identifies the present boot of the peer's machine, and says why the zone may not reboot it. */
export const bootOf = (member: Member | undefined): z.infer<typeof bootSchema> | undefined =>
  bootSchema.safeParse(member?.facts['boot']).data;
