// The write guard: checks on the leader whether a peer may write a transaction, for the user or duty that it names.
//
//   transaction --> read its objects and records, and the state that it is based on (proposal-reading.ts)
//               --> check the writer.   user: RBAC    duty: its holder    leader: this peer    authority: a holder
//               --> check each write.   objects here, records by the rule of the feature that owns them

import type { Proposal, ProposalGuard, StoreView } from '../../../consensus/index.ts';
import { SkeinError } from '../../../runtime/index.ts';
import {
  admissionRevision,
  isConfiguring,
  isUnderAdmission,
} from '../../objects/store/admission-record.ts';
import { parseBehalf, type Behalf, type UserAction } from '../../objects/store/write-origin.ts';
import type { Requester } from '../../kinds/kind-definition.ts';
import type { ObjectView } from '../../objects/objects.ts';
import type {
  ProposedObject,
  ProposedWrites,
  RecordRule,
} from '../../objects/store/proposed-writes.ts';
import { parseStoreKey } from '../../objects/store/object-keys.ts';
import { refuseDuty, refuseOfDuty, type RightsOfDuties } from './duty-writes.ts';
import { refuseOwn } from './own-writes.ts';
import { readProposal } from './proposal-reading.ts';

/** What users may write, by the same rules that every peer's API applies. */
export interface UserWriteGuard {
  /** Returns why the user may not make this request at all. */
  readonly refuseAction: (user: Requester, action: UserAction) => string | undefined;
  /** Returns why the write does not match the request. */
  readonly refuseWrite: (
    user: Requester,
    action: UserAction,
    write: ProposedObject,
  ) => string | undefined;
}

export interface WriteGuardOptions {
  readonly store: StoreView;
  readonly view: ObjectView;
  readonly users: UserWriteGuard;
  readonly duties: RightsOfDuties;
  /** The name of a member and its Node; undefined for other peers. */
  readonly nodeOf: (peer: string) => string | undefined;
  /** Whether this peer has the cluster's authority, according to the log. */
  readonly holdsAuthority: (peer: string) => boolean;
  /** The rules for keys without objects. */
  readonly records: readonly RecordRule[];
  readonly refused: (proposal: Proposal, why: string) => void;
}

/** Pure, apart from `refused`, which is called for each refusal. */
export function createWriteGuard(options: WriteGuardOptions): ProposalGuard {
  return (proposal) => {
    const { onBehalfOf, isOwn } = proposal;
    const behalf = onBehalfOf === undefined ? undefined : parseBehalf(onBehalfOf);
    // The leader's own writes cannot be checked. If the leader was replaced meanwhile, they are left to its successor.
    if (behalf?.type === 'leader') return isOwn ? undefined : overtaken();
    const why =
      onBehalfOf !== undefined && behalf === undefined
        ? 'the write is on behalf of a principal that the leader does not know: upgrade all peers of the zone'
        : refusalOf(options, proposal, behalf);
    if (why === undefined) return overtakes(options, proposal) ? outpaced() : undefined;
    options.refused(proposal, why);
    // The client of a peer that has just been removed can ask another peer.
    const code = options.nodeOf(proposal.peer) === undefined ? 'unavailable' : 'forbidden';
    return new SkeinError(code, why, { reason: 'judged' });
  };
}

const overtaken = (): SkeinError =>
  new SkeinError('conflict', 'this peer is no longer the leader of the zone', { reason: 'judged' });

/** Whether the writer skipped admission because it has not yet seen that webhooks or policies exist. */
const overtakes = ({ store }: WriteGuardOptions, { transaction }: Proposal): boolean =>
  admissionRevision(store) > 0 &&
  !isUnderAdmission(transaction.compare) &&
  transaction.success.some(({ type, key }) => {
    const kind = parseStoreKey(key)?.kind;
    return type !== 'range' && kind !== undefined && !isConfiguring(kind);
  });

const outpaced = (): SkeinError =>
  new SkeinError(
    'conflict',
    'webhooks or policies changed after this write was admitted: retry it',
    {
      reason: 'judged',
    },
  );

function refusalOf(
  options: WriteGuardOptions,
  proposal: Proposal,
  behalf: Behalf | undefined,
): string | undefined {
  const { peer, transaction } = proposal;
  const reading = readProposal(transaction, options.store, options.view);
  if (reading.type === 'futile') return undefined;
  if (reading.type === 'odd') return reading.why;
  const node = options.nodeOf(peer);
  if (node === undefined) return `peer ${peer} is not a member of this zone`;
  const refusal = refuseBehalf(options, proposal, behalf);
  if (refusal !== undefined) return refusal;
  const { objects, records } = reading;
  const among: ProposedWrites = { peer, node, behalf, objects, records, view: options.view };
  for (const object of objects) {
    const why = refuseObject(options, node, behalf, object);
    if (why !== undefined) return why;
  }
  for (const record of records) {
    const rule = options.records.find(({ prefix }) => record.key.startsWith(prefix));
    const why = rule === undefined ? 'no write rule covers this key' : rule.refuse(record, among);
    if (why !== undefined) return `${record.key} may not be written: ${why}`;
  }
  return undefined;
}

function refuseBehalf(
  { store, users, duties, holdsAuthority }: WriteGuardOptions,
  { peer, transaction }: Proposal,
  behalf: Behalf | undefined,
): string | undefined {
  switch (behalf?.type) {
    case 'user':
      return users.refuseAction(behalf.user, behalf.action);
    case 'duty':
      return refuseDuty(duties, store, peer, behalf.duty, transaction);
    case 'authority':
      return holdsAuthority(peer) ? undefined : 'this peer does not hold the certificate authority';
    default:
      return undefined;
  }
}

function refuseObject(
  { users, duties, view, store }: WriteGuardOptions,
  node: string,
  behalf: Behalf | undefined,
  object: ProposedObject,
): string | undefined {
  switch (behalf?.type) {
    case 'user':
      return users.refuseWrite(behalf.user, behalf.action, object);
    case 'duty':
      return refuseOfDuty(duties, behalf.duty, object, store);
    case undefined:
      return refuseOwn(node, object, view);
    default:
      return `a write on behalf of the certificate authority may not change objects such as ${object.key.kind}`;
  }
}
