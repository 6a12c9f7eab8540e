// Creates the write guard, which checks each write while this peer leads, from the record rules of all features.

import type { ProposalGuard, Store, StoreView } from '../../consensus/index.ts';
import type { Clock, Logger } from '../../runtime/index.ts';
import type { Authorization } from '../api/authorization/authorizer.ts';
import { createUserWriteGuard } from '../api/authorization/user-writes.ts';
import type { Objects } from '../objects/objects.ts';
import { admissionRecordRule } from '../objects/store/admission-record.ts';
import { whyRevoked } from '../objects/users/credentials.ts';
import type { DutyDefinition } from '../zone/duties/duty.ts';
import { refuseAtMirror } from '../zone/federation/mirroring/record-rules.ts';
import { clusterKey, decodePeer, peerKey, sealedAuthorityKey } from '../zone/pki/records.ts';
import { createRefusalLog } from '../zone/write-guard/refusal-log.ts';
import { lockRule } from '../zone/write-guard/shared-records.ts';
import { createWriteGuard } from '../zone/write-guard/write-guard.ts';
import { FEATURES } from './features.ts';

export interface WriteGuardDependencies {
  readonly store: Pick<Store, 'view'>;
  readonly objects: Pick<Objects, 'view'>;
  readonly authorization: Authorization;
  /** All duties of the zone. */
  readonly duties: readonly DutyDefinition[];
  /** The name that a peer claims to have. Only trusted in a zone without admission. */
  readonly publishedName: (peer: string) => string | undefined;
  readonly clock: Clock;
  readonly log: Logger;
}

export function createPeerWriteGuard(deps: WriteGuardDependencies): ProposalGuard {
  const { store, objects, clock, log } = deps;
  const nodeOf = memberNames(store.view, deps.publishedName);
  const duties = new Map(deps.duties.map((duty) => [duty.name, duty]));
  const users = createUserWriteGuard(deps.authorization, objects.view.kinds);
  const context = { view: store.view, duties, nodeOf, authorization: deps.authorization };
  return createWriteGuard({
    store: store.view,
    view: objects.view,
    users: {
      refuseAction: (user, action) =>
        whyRevoked(store.view, user) ?? users.refuseAction(user, action),
      refuseWrite: (user, action, object) =>
        refuseAtMirror(object, store.view) ?? users.refuseWrite(user, action, object),
    },
    duties,
    nodeOf,
    holdsAuthority: (peer) => store.view.get(sealedAuthorityKey(peer)) !== undefined,
    records: [
      lockRule(nodeOf),
      admissionRecordRule,
      ...FEATURES.flatMap(({ recordRules }) => recordRules?.(context) ?? []),
    ],
    refused: createRefusalLog(clock, log),
  });
}

/** Finds names in the member list of the log. Every write needs this, so each record is only parsed once. */
function memberNames(
  view: StoreView,
  saidName: WriteGuardDependencies['publishedName'],
): (peer: string) => string | undefined {
  const known = new Map<string, { readonly revision: number; readonly name: string | undefined }>();
  return (peer) => {
    const kv = view.get(peerKey(peer));
    if (kv === undefined) return view.get(clusterKey) === undefined ? saidName(peer) : undefined;
    const read = known.get(peer);
    if (read?.revision === kv.modRevision) return read.name;
    const { name, endedAtMs } = decodePeer(kv);
    const member = { revision: kv.modRevision, name: endedAtMs === undefined ? name : undefined };
    known.set(peer, member);
    return member.name;
  };
}
