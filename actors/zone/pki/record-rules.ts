// Write rules for the PKI and membership records.
//
// Holders of the authority admit peers, users make and revoke tokens and remove peers. The leader writes all other
// changes of members, and its writes are not checked.

import { storedReplicas } from '../../../consensus/index.ts';
import type { Requester } from '../../kinds/kind-definition.ts';
import type { UserAction } from '../../objects/store/write-origin.ts';
import type { ProposedRecord, RecordRule } from '../../objects/store/proposed-writes.ts';
import {
  authorityPrefix,
  decodePeer,
  nameKey,
  peerRecords,
  peersPrefix,
  rightsOf,
  rotationKey,
  stepsPrefix,
  tokenKey,
  tokenRecords,
  tokensPrefix,
} from './records.ts';

type NodeOf = (peer: string) => string | undefined;

/** Returns why this record cannot be written, although the user's request is allowed. */
type RefuseUser = (
  action: UserAction,
  record: ProposedRecord,
  nodeOf: NodeOf,
) => string | undefined;

const unless = (isSo: boolean): string | undefined =>
  isSo ? undefined : 'the write does not match the request';

const isRemovalOf = ({ resource, verb, name }: UserAction, member: string | undefined): boolean =>
  resource === 'peers' && verb === 'delete' && name !== '' && name === member;

const rules: readonly (readonly [string, isOfAdmission: boolean, RefuseUser])[] = [
  [
    tokensPrefix,
    true,
    ({ resource, verb }, { before, value, isPinned }) =>
      unless(
        resource === 'jointokens' &&
          value !== undefined &&
          isPinned &&
          verb === (before === undefined ? 'create' : 'delete'),
      ),
  ],
  [
    peersPrefix,
    true,
    (action, { before, value, isPinned }) =>
      unless(
        isPinned &&
          before !== undefined &&
          isRemovalOf(action, decodePeer(before).name) &&
          value !== undefined &&
          peerRecords.parse(value)?.endedAtMs !== undefined,
      ),
  ],
  [
    nameKey(''),
    true,
    (action, { key, value }) =>
      unless(value === undefined && isRemovalOf(action, key.slice(nameKey('').length))),
  ],
  [
    authorityPrefix,
    true,
    (action, { key, value }, nodeOf) =>
      unless(value === undefined && isRemovalOf(action, nodeOf(key.slice(authorityPrefix.length)))),
  ],
  [
    storedReplicas.prefix,
    false,
    (action, { before, value }, nodeOf) => {
      const peer = before && storedReplicas.decode(before).peer;
      return unless(
        value === undefined && (peer === undefined || isRemovalOf(action, nodeOf(peer))),
      );
    },
  ],
  [
    rotationKey,
    false,
    ({ resource, verb }, { value, isPinned }) =>
      unless(
        resource === 'authorityrotations' && verb === 'create' && value !== undefined && isPinned,
      ),
  ],
];

/** A peer may report only its own progress in a rotation of the authority. */
const stepRule: RecordRule = {
  prefix: stepsPrefix,
  refuse: ({ key }, { behalf, peer }) =>
    behalf === undefined && key === `${stepsPrefix}${peer}`
      ? undefined
      : 'it belongs to another peer',
};

/** A member has the rights that its token grants, whichever peer admitted it. */
function hasMore({ key, value }: ProposedRecord, records: readonly ProposedRecord[]): boolean {
  if (!key.startsWith(peersPrefix) || value === undefined) return false;
  const { rights, isEphemeral, token = '' } = peerRecords.decode({ key, value });
  const used = records.find((one) => one.key === tokenKey(token))?.value;
  if (used === undefined) return false;
  const granted = tokenRecords.decode({ key: tokenKey(token), value: used });
  return (
    (rights === 'administrator' && granted.rights === 'node') ||
    (isEphemeral !== true && granted.machineLimit !== undefined)
  );
}

/** Creating a token that admits administrators must not give its creator more rights than they have. */
const isForAdministrators = ({ key, before, value }: ProposedRecord): boolean =>
  key.startsWith(tokensPrefix) &&
  before === undefined &&
  value !== undefined &&
  rightsOf(tokenRecords.decode({ key, value })) === 'administrator';

/** `nodeOf` returns the names of members, and `mayAll` says whether a user may do everything. */
export const pkiRules = (
  nodeOf: NodeOf,
  mayAll: (user: Requester) => boolean,
): readonly RecordRule[] => [
  stepRule,
  ...rules.map(([prefix, isOfAdmission, refuseUser]): RecordRule => ({
    prefix,
    refuse: (record, { behalf, records }) => {
      if (behalf?.type === 'authority' && isOfAdmission) {
        return hasMore(record, records)
          ? "the member's token does not grant administrator rights, or admits only ephemeral machines"
          : undefined;
      }
      if (behalf?.type !== 'user')
        return 'only a user or a holder of the certificate authority may write it';
      if (isForAdministrators(record) && !mayAll(behalf.user)) {
        return 'only a user with full cluster rights may create a token for administrators';
      }
      return refuseUser(behalf.action, record, nodeOf);
    },
  })),
];
