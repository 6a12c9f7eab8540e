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
});
export type BackupGap = RecordValue<typeof backupGapSchema>;

/** Whether the schedule fails to save data that its user expects it to save. */
export const isFault = ({ reason, isExpected }: BackupGap): boolean =>
  reason === 'torn' || reason === 'lost' || (reason === 'other-zone' && isExpected !== true);

/** A claim that has no volume yet has no data to miss. */
export const lacksData = ({ reason }: BackupGap): boolean => reason !== 'unbound';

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
    torn: `has a torn copy of claim ${claim}: files changed while they were read, so a database may not start from it`,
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

export const gapRemedy = (gap: BackupGap): string =>
  ({
    torn: 'repeat your `skein backup schedule` command with --freeze and --passphrase-file, or give the claim the class geo-replicated, which is saved from snapshots',
    'other-zone': `schedule backups with --volumes in ${zoneText(gap)} too${gap.isExpected === true ? ', unless it has a schedule' : "; then repeat this zone's `skein backup schedule` command with --passphrase-file, which makes this finding a note"}`,
    lost: 'restore the claim from its last good copy, or delete it',
    'block-device': 'save it with the tools of its storage system',
    deleting: 'if you need its present data, run skein backup FILE --volumes while its pod runs',
    unbound: 'start a pod that uses the claim',
  })[gap.reason];
