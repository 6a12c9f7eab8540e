// What the command line uses of a peer: how to start one.

export { logUncaughtErrors } from './node/containers/keeper/stray-errors.ts';
export {
  checkBackup,
  federationIn,
  checkVolume,
  objectsIn,
  openVolume,
  readBackupLabel,
  sealVolume,
  type BackupFile,
} from './peer/host/restore/backup-on-disk.ts';
export { protectPeer } from './objects/containers/processes/peer-protection.ts';
export { hostPeer } from './peer/host/host.ts';
export { describeAddresses } from './peer/host/addresses/address-summary.ts';
export { architectureOf, runsNatively } from './objects/images/architecture.ts';
export { inspectMachine, surveyOwnPorts } from './peer/host/host-inspection.ts';
export {
  listText,
  openingRemedy,
  openingsOf,
  type PortOpening,
} from './objects/routing/firewall-remedies.ts';
export { baseChains, closedPorts, firewallKind } from './node/health/firewall-rules.ts';
export { findEngine } from './peer/host/adapters/containers-adapters.ts';
export { PRIVATE_ENGINE_SOCKET } from './node/containers/cri/default-sockets.ts';
export { readStoredPeer } from './peer/host/stored-peer.ts';
export type { StoredPeer } from './peer/host/stored-peer.ts';
export { dataEntries } from './peer/host/host-data.ts';
export {
  peersOnMachine,
  removeDirectory,
  removeEngineImages,
  removePeerWork,
  removeVolumes,
} from './peer/host/host-removal.ts';

export { userText, type ChangeObject } from './objects/history/change.ts';
export { fieldText } from './objects/history/field-changes.ts';
export { dataChangedMs } from './kinds/meta/data-changes.ts';
export {
  explanationOf,
  NOT_EXAMINED,
  mergeFindings,
  type CheckResult,
  type FindingObject,
} from './objects/health/finding.ts';
export { grantIn, type Grant } from './objects/users/grants.ts';
export { makeAdministrator } from './zone/pki/recovered-member.ts';
export { createLoginCertificate } from './zone/pki/x509-authority.ts';
export { summarizeState } from './peer/state-summary.ts';
export type { StateSummary } from './peer/state-summary.ts';
export type {
  HostedPeer,
  HostOptions,
  HostTaint,
  ListenAddress,
} from './peer/host/host-options.ts';
export type { ImageHandoverStatus } from './resources/images/handover-resource.ts';
export {
  BLOB_PREFIX,
  blobFileName,
  claimFileName,
  DONE_MARKER,
  DUMP_PREFIX,
  markerPrefixOf,
  SCHEDULE_PREFIX,
  TORN_PREFIX,
  volumeFolder,
} from './zone/backup/backup-file.ts';
export { ALL_ZONES_MARKER } from './peer/host/restore/lost-federation.ts';
export type { FileSource } from './zone/backup/backup-file.ts';
export { isBackedUp, type BackedUpImage } from './zone/backup/backup-contents.ts';
export type { BucketAccess } from './zone/backup/backup-destination.ts';
export { TORN_REMEDY } from './zone/backup/backup-gaps.ts';
export { isCopy, parentsIn } from './zone/backup/backup-retention.ts';
export {
  clusterOfSeries,
  seriesNameOf,
  type RestoredSeries,
  type SeriesOwner,
} from './zone/backup/backup-series.ts';
export {
  FREEZE_SECONDS,
  maxPauseOf,
  PAUSE_LIMIT_SECONDS,
  PAUSE_SECONDS,
  seriesOf,
  timeOf,
} from './zone/backup/backup-schedule.ts';
export { openBackupDestination } from './zone/backup/destinations/open-destination.ts';
export {
  VERIFICATION,
  verificationOf,
  type BackupVerification,
} from './objects/storage/backup-verification.ts';
export {
  peekHeader,
  summaryText,
  withSummary,
  type ChangesSummary,
} from './objects/storage/change-stream.ts';
export { hookAnnotation } from './kinds/pod/backup-hooks.ts';
export { lockFor, newPassphrase } from './zone/backup/backup-cipher.ts';
export {
  isRestorePending,
  PENDING_RESTORE,
  withPendingRestore,
} from './objects/storage/pending-restore.ts';
export { nodeOfLocalVolume } from './objects/storage/volume-claims.ts';
export { isGeoVolume } from './objects/storage/geo-volumes.ts';
export { BUILT_IN_TAR_IMAGE } from './objects/images/built-in-image.ts';
export { holderPod } from './objects/storage/holder-pod.ts';
export type { KindName, ObjectTypes, Stored } from './kinds/kinds.ts';
export { lostClaimRemedy } from './objects/storage/lost-claims.ts';
export { startWatchdog } from './peer/host/watchdog/watchdog.ts';
export { imagePrefixOf, namespaceOfImage } from './kinds/values/namespace-image.ts';
export { PLACEMENT_FIELDS, type PlacementSpec } from './kinds/skein/placement-fields.ts';
export { closestTo } from './values/spelling.ts';
export { parseImageReference } from './kinds/values/image-reference.ts';
export {
  hasEndedUnexpectedly,
  isPodCompleted,
  MAY_COMPLETE,
  UNEXPECTEDLY,
} from './kinds/pod/pod-completion.ts';
export { READY_ON_RESPONSE } from './kinds/pod/first-response.ts';
export { STOP_SIGNAL, ULIMIT_NAMES, ULIMITS, UMASK } from './kinds/pod/process-settings.ts';
export { parseCronSchedule } from './kinds/batch/cron-schedule.ts';
export type { HoldReport, ResponseReport } from './resources/ingress/request-reports.ts';
export {
  HOLD_SECONDS,
  HOLD_SECONDS_LIMIT,
  isValidAlias,
  RESTART_WITH,
  STOPS_BEFORE,
  LEADS_TO_INGRESS,
} from './kinds/core/service-annotations.ts';
export {
  COMPOSE_PROJECT_LABEL,
  COMPOSE_REVISION_LABEL,
  COMPOSE_SERVICE_LABEL,
  writtenVolumes,
} from './kinds/pod/compose-pod.ts';
export type { ServedResource } from './api/discovery/catalog.ts';
export { isPodTerminal } from './kinds/pod/pod-status.ts';
export {
  isKnownDatabase,
  runsDatabaseServer,
  startsDatabase,
} from './kinds/pod/known-databases.ts';
export { canonicalJson } from './kinds/values/canonical-json.ts';
export { isLoneWriter, WRITERS } from './kinds/apps/lone-writer.ts';
export { parsePasswords, PASSWORD_RULE } from './objects/ingress/nginx/passwords.ts';
export { HOST_DEVICES } from './kinds/pod/host-devices.ts';
export { BUILT_IN_IMAGE } from './objects/images/built-in-image.ts';
export { matchesImage } from './objects/images/registry-secrets.ts';
export type { ImageConfig } from './node/images/image-config.ts';
export type { PodImageStatus } from './resources/images/pod-image-resource.ts';
export { GOAL_CLASSES, GOALS, SURVIVE } from './objects/storage/survival-goal.ts';
export type { SurvivalGoal } from './objects/storage/survival-goal.ts';
export { BACKED_UP_AT } from './objects/storage/volume-claims.ts';
export { OLD_VOLUME_OF } from './objects/storage/volume-moves.ts';
export { CLAIM_ZONES } from './objects/federation/claim-zones.ts';
export { UNDELETED_CLAIM, undeletedVolumeName } from './objects/storage/volume-trash.ts';
export { USEFUL_LIMIT_MS } from './objects/federation/writer-status.ts';
export { isPrivate } from './objects/routing/machine-ports.ts';
export { moduleRemedyHere } from './node/storage/kernel-modules.ts';
export type { Forecast } from './resources/protection/forecast.ts';
export type { MoveSpec } from './resources/protection/move-request.ts';
export type { VolumeMoveObject } from './resources/protection/move-resource.ts';
export type { SurvivalReport } from './resources/protection/survival-reports.ts';
export type { VolumeReport } from './resources/storage/volume-reports.ts';
export type {
  DeletedVolume,
  DeletedVolumeList,
  TrashSettings,
} from './resources/storage/trash-resources.ts';
export type { VolumeUndeletion } from './resources/storage/undeletion-resource.ts';
export type { BackupScheduleObject } from './resources/backup/schedule-resource.ts';
export type { VolumeDataRequest } from './resources/backup/volume-data-resource.ts';
export type { Gap } from './resources/protection/survival.ts';
export type { AlertRuleObject } from './api/prometheus/rule-groups.ts';
export { readRuleText, RULE_TEXT_LIMIT, RULES_LABEL } from './promql/rules/rule-objects.ts';
export { RECEIVER_SECRET_TYPE } from './zone/health/receivers/namespace-receivers.ts';
export { RULE_NAMES } from './zone/health/rule-names.ts';
export type { LocalUpgrade } from './node/upgrade/machine-maintenance.ts';
export { fileDigest, UPGRADE_FILE } from './node/upgrade/system-maintenance.ts';
export type {
  RebootObject,
  ReleaseChunk,
  ReleaseUpload,
  RolloutObject,
} from './resources/upgrade/maintenance-resources.ts';
export type { UpgradeObject } from './resources/upgrade/upgrade-resource.ts';
export type { RebalanceObject } from './resources/scheduling/rebalance-resource.ts';
export type { EvictionPolicyObject } from './peer/replication/feature.ts';
export { forgetCrashes } from './peer/host/crash-record.ts';
export { EPHEMERAL_LABEL, type Growth } from './objects/scheduling/zone-growth.ts';
export { quantityMillis, quantityUnits } from './values/quantity.ts';
export type { Evacuation } from './resources/federation/evacuation-resource.ts';
export type { Move, MoveRequest } from './resources/federation/move-resource.ts';
export type { SpreadCheck } from './resources/federation/spread-check-resource.ts';
export type { UnreplicatedWrite } from './resources/federation/unreplicated-writes-resource.ts';
export type { ZoneChange } from './resources/federation/zone-change-resource.ts';
export type {
  FederationRequest,
  ZoneObject,
  ZoneTie,
} from './resources/federation/zone-resource.ts';
export type { GrowthSettings } from './peer/machines/feature.ts';
export type { PeerObject, PeerStatus } from './resources/skein-resources.ts';
export type { AlertObject } from './resources/health/alert-resources.ts';
export type { SilenceObject, SilenceRequest } from './resources/health/silence-resources.ts';
export type { AlertSettings } from './resources/health/receiver-resources.ts';
export type { DiagnosisObject } from './resources/health/diagnosis-resources.ts';
export type { Probe } from './resources/health/probe/probe-resource.ts';
export type { ExplanationObject } from './resources/scheduling/explanation-resource.ts';
export type { ImageListing } from './resources/images/image-resource.ts';
export type { BlobStatus, LoadedImageObject } from './resources/images/image-requests.ts';
export type { ImageSettingsObject } from './resources/images/settings-resource.ts';
export type { DnsSettingsObject } from './resources/routing/dns-resource.ts';
export type { NetworkObject } from './resources/routing/network-resource.ts';
export type { IngressSetting } from './resources/ingress/settings-resource.ts';
export type { DomainObject } from './resources/global-dns/domain-resource.ts';
export type { AuthorityRotation } from './resources/pki/rotation-resource.ts';
export type { JoinToken, NewTokenStatus } from './resources/pki/token-resource.ts';
export type { CredentialObject } from './resources/users/credential-resources.ts';
export type {
  DirectoryPeer,
  DirectoryZone,
  ZoneDirectory,
} from './resources/users/zone-directory.ts';
export type {
  CurrentLogin,
  LoginStatus,
  RevocationStatus,
  UserObject,
} from './resources/users/user-resources.ts';
export type { Invitation } from './resources/users/invitation-resource.ts';
export type { AuthenticationSettings } from './peer/users/feature.ts';
export type { ReplicaStatus } from './node/images/image-replicas.ts';
export type { MaintenanceObject } from './resources/maintenance/maintenance-resource.ts';
export type { OperationObject } from './resources/maintenance/operations-resource.ts';
export { CORDON_OWNER } from './objects/maintenance/node-marks.ts';
export { strandedText } from './objects/maintenance/refusals.ts';
export {
  isMaintenanceOver,
  maintenanceStatus,
  maintenanceTitle,
  newMaintenance,
  type MaintenanceSpec,
  type MaintenanceStatus,
} from './objects/maintenance/maintenance-record.ts';
export {
  isTemporary,
  LIFETIME_ANNOTATION,
  TEMPORARY_LABEL,
} from './kinds/meta/temporary-objects.ts';
export { podSpecOf } from './objects/federation/spread-images.ts';
export { FIRST_LEVEL, OLDEST_LEVEL } from '../consensus/index.ts';
export { ENFORCE_LABEL } from './admission/machine-access/default-level.ts';
export { baselineViolations } from './admission/machine-access/default-level.ts';
export { privilegedCommand } from './admission/machine-access/default-level.ts';
export { concealCommand } from './kinds/pod/concealed-command.ts';
export { shellWord } from './kinds/pod/concealed-command.ts';
export { grantedTo, keyInEffect } from './objects/access/namespace-grants.ts';
export { FILE_OWNERS } from './kinds/pod/file-owners.ts';
export { SHARED_NETWORKS } from './kinds/core/service-annotations.ts';
export { stoppingText } from './objects/maintenance/stopping-sites.ts';
export type { StoppingSite } from './objects/maintenance/maintenance-record.ts';
