// The gaps of a scheduled backup: the claims of which it has no consistent copy, and how they are reported. Pure.

import { z } from 'zod';
import type { RecordValue } from '../../../consensus/index.ts';

export const backupGapSchema = z.object({
  /** NAMESPACE/NAME */
  claim: z.string(),
  reason: z.enum(['torn', 'other-zone', 'lost', 'block-device', 'deleting', 'unbound']),
  /** The zone that has the claim's data, if that is known. */
  zone: z.string().exactOptional(),
  /** The newest backup that has a consistent copy. */
  lastGood: z.string().exactOptional(),
  /** The data has been in another zone since the schedule was set, as when each zone has a schedule of its own. */
  isExpected: z.literal(true).exactOptional(),
  /** The zone with the data has this schedule too. */
  isCovered: z.literal(true).exactOptional(),
  /** For a torn copy: why its pods were not frozen. */
  why: z.string().exactOptional(),
});
export type BackupGap = RecordValue<typeof backupGapSchema>;

/** Whether the schedule fails to save data that its user expects it to save. */
export const isFault = ({ reason, isExpected, isCovered }: BackupGap): boolean =>
  reason === 'torn' ||
  reason === 'lost' ||
  (reason === 'other-zone' && (isExpected ?? isCovered) !== true);

/** A claim that has no volume yet has no data to miss, and a covered one is in another backup. */
export const lacksData = ({ reason, isCovered }: BackupGap): boolean =>
  reason !== 'unbound' && isCovered !== true;

/** Marks the gaps that the schedule has had from its start. `earlier` is undefined for its first backup. */
export const withExpected = (
  gaps: readonly BackupGap[],
  earlier: readonly BackupGap[] | undefined,
): readonly BackupGap[] =>
  gaps.map((gap) => {
    const isExpected =
      gap.reason === 'other-zone' &&
      (earlier?.some((one) => one.claim === gap.claim && one.isExpected === true) ?? true);
    return isExpected ? { ...gap, isExpected } : gap;
  });

const zoneText = ({ zone }: BackupGap): string =>
  zone === undefined ? 'another zone' : `zone ${zone}`;

export function gapText(gap: BackupGap): string {
  const { claim, reason, lastGood } = gap;
  const lacks = `lacks the data of claim ${claim}`;
  const text = {
    torn: `has a torn copy of claim ${claim}: files changed while they were read, so a database may not start from it${gap.why === undefined ? '' : `; ${gap.why}`}`,
    'other-zone': `${lacks}, which is in ${zoneText(gap)}`,
    lost: `${lacks}, which has lost its volume`,
    'block-device': `${lacks}, which is a block device`,
    deleting: `${lacks}, which is being deleted`,
    unbound: `${lacks}, which has no volume yet`,
  }[reason];
  const good =
    lastGood === undefined
      ? 'no backup here has a good copy'
      : `${lastGood} has the last good copy`;
  return `${text} (${good})`;
}

export const TORN_REMEDY =
  'allow a longer pause with --max-pause; or give the claim the class geo-replicated, which is saved from snapshots (skein volumes move CLAIM --class geo-replicated); or have its pods write a dump first (x-skein.before_backup in a Compose file, or the annotation pre.hook.backup.velero.io/command)';

export const gapRemedy = (gap: BackupGap): string =>
  ({
    torn: `repeat your \`skein backup schedule\` command with --passphrase-file, and ${TORN_REMEDY}`,
    'other-zone': `repeat your \`skein backup schedule\` command with --passphrase-file, which gives the schedule to ${zoneText(gap)} unless that has its own`,
    lost: 'restore the claim from its last good copy, or delete it',
    'block-device': 'save it with the tools of its storage system',
    deleting: 'if you need its present data, run skein backup FILE --volumes while its pod runs',
    unbound: 'start a pod that uses the claim',
  })[gap.reason];
