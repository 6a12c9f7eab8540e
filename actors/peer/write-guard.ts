// Creates the check of write permissions that this peer runs while it leads, from the rules of all folders.

import type { ProposalJudge, Store, StoreView } from '../../consensus/index.ts';
import type { Clock, Logger } from '../../runtime/index.ts';
import { admissionRules } from '../zone/pki/record-rules.ts';
import { clusterKey, parsePeer, peerKey, sealedAuthorityKey } from '../zone/pki/records.ts';
import { alertRules } from '../zone/health/alert-duties.ts';
import { backupRule } from '../zone/backup/backup-schedule.ts';
import { writerLeaseRules } from '../node/containers/fencing/writer-lease.ts';
import { foundingRule } from '../zone/duties/bootstrap-controller.ts';
import { charterRules } from '../zone/federation/charter/record-rules.ts';
import { followingRules, refuseAtCopy } from '../zone/federation/mirroring/record-rules.ts';
import { hostClaimsRule } from '../zone/ingress/claim-recording.ts';
import { gatewayRule } from '../zone/ingress/gateway/definitions-bootstrap.ts';
import { snapshotRule } from '../zone/storage/snapshots/definitions-bootstrap.ts';
import { gatewayClassFounding } from '../zone/ingress/gateway/gateway-controller.ts';
import { ingressClassFounding } from '../zone/ingress/ingress-class-bootstrap.ts';
import { sharesRules } from '../zone/federation/distribution/record-rules.ts';
import { rebalanceRule } from '../zone/scheduling/rebalance/setting.ts';
import { clusterPolicyFounding } from '../zone/routing/policies/cluster-policy-bootstrap.ts';
import { runtimeClassFounding } from '../zone/scheduling/runtime-class-bootstrap.ts';
import { storageClassFounding } from '../zone/storage/class-bootstrap.ts';
import { replicatedClassFounding } from '../zone/storage/replicated/class-bootstrap.ts';
import { podRangeRule } from '../node/containers/node-status/pod-range.ts';
import type { DutyDefinition } from '../zone/duties/duty.ts';
import type { Authorization } from '../api/authorization/authorizer.ts';
import { createUserJudge } from '../api/authorization/user-writes.ts';
import { admissionRecordRule } from '../objects/store/admission-record.ts';
import { evictionPolicyRule } from '../objects/replication/eviction-policy.ts';
import { imageSettingsRule } from '../objects/images/image-settings.ts';
import { knownImagesRule } from '../objects/images/known-images.ts';
import { loadedImagesRule } from '../objects/images/loaded-images.ts';
import { poolRule } from '../objects/routing/address-pool.ts';
import { portOrderRule } from '../objects/routing/port-order.ts';
import { networkRule } from '../objects/routing/network-change.ts';
import { addedRangesRule } from '../objects/routing/added-ranges.ts';
import { nodeRangeRule } from '../objects/routing/node-ranges.ts';
import { addressRules } from '../objects/routing/service-addresses.ts';
import { copiesRule } from '../objects/storage/replica-decisions.ts';
import { createProposalJudge } from '../zone/write-guard/write-guard.ts';
import { createRefusalLog } from '../zone/write-guard/refusal-log.ts';
import { allocationRule, lockRule } from '../zone/write-guard/shared-records.ts';
import type { Objects } from '../objects/objects.ts';
import { levelRule } from './upgrade/upgrade.ts';

export interface PeerJudgeParts {
  readonly store: Pick<Store, 'view'>;
  readonly objects: Pick<Objects, 'view'>;
  readonly authorization: Authorization;
  /** All duties of the zone. */
  readonly duties: readonly DutyDefinition[];
  /** The name that a peer claims to have. Only trusted in a zone without admission. */
  readonly saidName: (peer: string) => string | undefined;
  readonly clock: Clock;
  readonly log: Logger;
}

export function createPeerJudge(parts: PeerJudgeParts): ProposalJudge {
  const { store, objects, clock, log } = parts;
  const nodeOf = memberNames(store.view, parts.saidName);
  const duties = new Map(parts.duties.map((duty) => [duty.name, duty]));
  const users = createUserJudge(parts.authorization, objects.view.kinds);
  return createProposalJudge({
    store: store.view,
    view: objects.view,
    users: {
      ...users,
      refuseWrite: (user, deed, object) =>
        refuseAtCopy(object, store.view) ?? users.refuseWrite(user, deed, object),
    },
    duties,
    nodeOf,
    holdsAuthority: (peer) => store.view.get(sealedAuthorityKey(peer)) !== undefined,
    records: [
      allocationRule(duties),
      lockRule(nodeOf),
      podRangeRule,
      networkRule,
      nodeRangeRule,
      addedRangesRule,
      imageSettingsRule,
      knownImagesRule(store.view),
      loadedImagesRule,
      poolRule,
      portOrderRule,
      backupRule,
      ...alertRules,
      rebalanceRule,
      evictionPolicyRule,
      ...writerLeaseRules,
      foundingRule(storageClassFounding),
      foundingRule(replicatedClassFounding),
      copiesRule(store.view),
      foundingRule(runtimeClassFounding),
      foundingRule(clusterPolicyFounding),
      foundingRule(ingressClassFounding),
      foundingRule(gatewayClassFounding),
      gatewayRule,
      hostClaimsRule,
      snapshotRule,
      levelRule,
      ...charterRules,
      ...sharesRules,
      ...followingRules,
      ...addressRules,
      admissionRecordRule,
      ...admissionRules(nodeOf, parts.authorization.mayAll),
    ],
    refused: createRefusalLog(clock, log),
  });
}

/** Finds names in the member list of the log. Every write needs this, so each record is only parsed once. */
function memberNames(
  view: StoreView,
  saidName: PeerJudgeParts['saidName'],
): (peer: string) => string | undefined {
  const known = new Map<string, { readonly revision: number; readonly name: string | undefined }>();
  return (peer) => {
    const kv = view.get(peerKey(peer));
    if (kv === undefined) return view.get(clusterKey) === undefined ? saidName(peer) : undefined;
    const read = known.get(peer);
    if (read?.revision === kv.modRevision) return read.name;
    const { name, endedAtMs } = parsePeer(kv.value);
    const member = { revision: kv.modRevision, name: endedAtMs === undefined ? name : undefined };
    known.set(peer, member);
    return member.name;
  };
}
