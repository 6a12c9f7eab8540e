// The public interface of the zone's Raft log and store for the other folders.

export { crc32c } from './log/crc32c.ts';
export { isDiskFull } from './log/disk.ts';
export type { Disk, DiskFile } from './log/disk.ts';
export { nodeDisk } from './log/node-disk.ts';
export { recoverLog } from './recover/recover-log.ts';
export { holdsLog, refoundLog, setUnusedLogAside } from './recover/refound-log.ts';
export { rejoinLog } from './recover/rejoin-log.ts';
export { surveyLog } from './recover/survey-log.ts';
export type { Member, Survey } from './recover/survey-log.ts';
export { epochKey, epochOf, formatEpoch, foundingEpoch } from './replica/epoch.ts';
export { isFenced } from './replica/fence.ts';
export { sharesOf } from './replica/memory.ts';
export type { ZoneMemory } from './replica/memory.ts';
export { eventsLimitOf, maxStoreBytes } from './store/capacity.ts';
export { weightOf } from './store/weights.ts';
export { openZoneLog } from './replica/open-zone-log.ts';
export type { ZoneLog } from './replica/open-zone-log.ts';
export type { Proposal, ProposalGuard } from './replica/replica.ts';
export { replicaProtocol, snapshotsProtocol } from './replica/replica-protocol.ts';
export { forgetReplicasOf, storedReplicas } from './replica/replica-records.ts';
export type { RemoteMessage } from './replica/protocol.ts';
export { fullPeersRecord, fullPeersSetting, wantedFullPeers } from './replica/role-selection.ts';
export type { PeerTraits } from './replica/role-selection.ts';
export { createStatusCell } from './replica/status-cell.ts';
export { isMarkedLight, markLight, unmarkLight } from './partial-replica/light-marker.ts';
export { openPartialReplicaFile } from './partial-replica/partial-replica-file.ts';
export {
  charactersOf,
  PART_CHARACTERS,
  updatePart,
  partialReplicaPosition,
  updateRowOf,
} from './partial-replica/partial-replica-update.ts';
export type {
  PartialReplicaEntry,
  UpdatePart,
  PartialReplicaPosition,
  UpdateRow,
} from './partial-replica/partial-replica-update.ts';
export { createPartialReplica } from './partial-replica/partial-replica.ts';
export type { PartialReplica } from './partial-replica/partial-replica.ts';
export {
  FIRST_LEVEL,
  levelKey,
  levelOf,
  NEWEST_LEVEL,
  OLDEST_LEVEL,
  oldLevelError,
  raiseLevel,
  featuresAbove,
  hasLevelFeature,
} from './store/format-levels.ts';
export { absentKey, atRevision, noWritesAfter, unchangedKey } from './store/compares.ts';
export { watchAlways, watchKey, watchPrefix } from './store/resumable-watch.ts';
export { defineRecord, defineRecords } from './store/typed-record.ts';
export type { PutOperation, RecordValue, TypedRecord, TypedRecords } from './store/typed-record.ts';
export { readValues } from './store/state-values.ts';
export { endOfKeys, prefixEnd } from './store/store.ts';
export type {
  Compare,
  KeyValue,
  Lease,
  Operation,
  OperationResult,
  RangeOptions,
  RangeResult,
  Revision,
  Store,
  StoreStatus,
  StoreView,
  Transaction,
  TransactionResult,
  Watcher,
  WatchEvent,
  WriteOptions,
} from './store/store.ts';
export { OPERATIONS_LIMIT } from './store/transaction.ts';
