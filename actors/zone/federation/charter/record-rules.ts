// Write rules for the charter's records in this zone's store.
//
// Every peer may answer for its zone, so peers write votes and decisions themselves. Only the duty records which zones
// are unreachable, and whether this zone is confirmed.

import { charterKey, charterRecord, ownZoneKey } from '../../../objects/federation/charter.ts';
import {
  confirmedKey,
  handoverKey,
  reachablePrefix,
  unreachablePrefix,
} from '../../../objects/federation/home-zone.ts';
import type { ProposedRecord, RecordRule } from '../../../objects/store/proposed-writes.ts';
import { WRITER_RECORDS_PREFIX } from './takeover-rule.ts';
import { voteKey } from './vote.ts';

export const CHARTER_DUTY = 'charter';

const DUTY_ONLY = `only the duty ${CHARTER_DUTY} may write it`;
const PEERS_ONLY = 'only peers may write it, to store what the zones agreed on';

/** A zone that joins a federation writes its own name together with the federation's charter. */
const isJoining = (records: readonly ProposedRecord[]): boolean =>
  records.some(({ key }) => key === ownZoneKey);

/** A rule for pinned records that only peers may write, with an additional check. */
const ofPeers = (
  prefix: string,
  refuse: (record: ProposedRecord, records: readonly ProposedRecord[]) => string | undefined,
): RecordRule => ({
  prefix,
  refuse: (record, { behalf, records }) => {
    if (behalf !== undefined) return PEERS_ONLY;
    return record.isPinned || record.value === undefined
      ? refuse(record, records)
      : 'the write does not compare its current revision';
  },
});

export const charterRules: readonly RecordRule[] = [
  ofPeers(charterKey, ({ before, value }, records) => {
    if (value === undefined) return 'the charter cannot be deleted';
    const next = charterRecord.parse(value);
    if (next === undefined) return 'the value is not a valid charter';
    const isNewer = before === undefined || next.version > charterRecord.decode(before).version;
    return isNewer || isJoining(records) ? undefined : 'a newer charter is already stored';
  }),
  ofPeers(ownZoneKey, ({ value }, records) =>
    value !== undefined && records.some(({ key }) => key === charterKey)
      ? undefined
      : "the zone's name can only be written together with its charter",
  ),
  ofPeers(voteKey, ({ value }, records) =>
    value === undefined && !isJoining(records) ? 'a vote cannot be deleted' : undefined,
  ),
  ofPeers(handoverKey, () => undefined),
  ofPeers(reachablePrefix, ({ value }) =>
    value === undefined ? 'it is deleted only when its lease expires' : undefined,
  ),
  ofPeers(WRITER_RECORDS_PREFIX, () => undefined),
  {
    prefix: unreachablePrefix,
    refuse: ({ value }, { behalf }) => {
      const isDuty = behalf?.type === 'duty' && behalf.duty === CHARTER_DUTY;
      // Any peer deletes this record when the zone is reachable again or the voters change.
      return isDuty || (behalf === undefined && value === undefined) ? undefined : DUTY_ONLY;
    },
  },
  {
    prefix: confirmedKey,
    refuse: ({ value }, { behalf }) => {
      const isDuty = behalf?.type === 'duty' && behalf.duty === CHARTER_DUTY;
      // The record is deleted with the lease that a restarted peer releases.
      return isDuty || (behalf === undefined && value === undefined) ? undefined : DUTY_ONLY;
    },
  },
];
