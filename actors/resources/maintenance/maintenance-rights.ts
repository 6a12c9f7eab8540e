// Who may start and cancel a maintenance: whoever could make its requests by hand. The API and the leader both check it.

import type { Authorization } from '../../api/authorization/authorizer.ts';
import type { User } from '../../api/request/api-request.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { sameValue } from '../../kinds/rules/field-rules.ts';
import {
  departureRecord,
  MAINTENANCE_DUTY,
  maintenanceRecords,
  MAINTENANCES,
  newMaintenance,
  type Maintenance,
  type MaintenanceSpec,
} from '../../objects/maintenance/maintenance-record.ts';
import type { RecordRule } from '../../objects/store/proposed-writes.ts';
import type { Behalf } from '../../objects/store/write-origin.ts';

const NODE_USER = 'system:node:';

type Asked = Partial<Record<'group' | 'subresource' | 'namespace' | 'name', string>> & {
  readonly verb: string;
  readonly resource: string;
};

export const isAllowed = ({ authorize }: Authorization, user: User, asked: Asked): boolean =>
  authorize(user, {
    type: 'resource',
    group: '',
    subresource: '',
    namespace: '',
    name: '',
    ...asked,
  }).allowed;

export const mayEvict = (
  authorization: Authorization,
  user: User,
  { metadata: { namespace, name } }: Stored<'Pod'>,
): boolean =>
  isAllowed(authorization, user, {
    verb: 'create',
    resource: 'pods',
    subresource: 'eviction',
    namespace,
    name,
  });

/** Each eviction of a drain is authorized by itself, so the user needs that right only where the machines have pods. */
export function whyNotMaintain(
  authorization: Authorization,
  user: User,
  { type, machines }: MaintenanceSpec,
): string | undefined {
  const may = (asked: Asked): boolean => isAllowed(authorization, user, asked);
  if (type === 'reboot')
    return authorization.mayAll(user)
      ? undefined
      : `only a cluster administrator may reboot machines, and ${user.name} is none`;
  if (type === 'leave') {
    const isOtherNode =
      user.name.startsWith(NODE_USER) && machines.some((name) => user.name !== NODE_USER + name);
    return !isOtherNode && may({ verb: 'create', group: 'skein.dev', resource: 'leaves' })
      ? undefined
      : `${user.name} may not remove ${machines.join(', ')} from the zone`;
  }
  const mayDrain =
    machines.every((name) => may({ verb: 'patch', resource: 'nodes', name })) &&
    may({ verb: 'list', resource: 'pods' });
  return mayDrain
    ? undefined
    : `${user.name} may not drain ${machines.join(', ')}: that takes the rights to patch the nodes, and to list the pods of all namespaces`;
}

export const requesterOf = ({ name, groups, extra }: User): Maintenance['user'] => ({
  name,
  groups,
  ...(extra && { extra }),
});

const isDuty = (behalf: Behalf | undefined): boolean =>
  behalf?.type === 'duty' && behalf.duty === MAINTENANCE_DUTY;

export const maintenanceRecordRules = (authorization: Authorization): readonly RecordRule[] => [
  {
    prefix: maintenanceRecords.prefix,
    refuse: ({ before, value, isPinned }, { behalf }) => {
      if (isDuty(behalf) && before !== undefined) return undefined;
      const next = maintenanceRecords.parse(value ?? '');
      if (
        behalf?.type !== 'user' ||
        behalf.action.resource !== MAINTENANCES ||
        next === undefined ||
        !isPinned
      )
        return `a maintenance is started and cancelled only through ${MAINTENANCES}`;
      const expected =
        before === undefined
          ? newMaintenance(next.id, next.spec, requesterOf(behalf.user), next.startedAtMs)
          : { ...maintenanceRecords.decode(before), isCancelled: true };
      return sameValue(next, expected)
        ? whyNotMaintain(authorization, behalf.user, next.spec)
        : 'the write does not match the request';
    },
  },
  {
    prefix: departureRecord.key,
    refuse: ({ before, value }, { behalf, peer }) => {
      const old = before && departureRecord.decode(before);
      const next = departureRecord.parse(value ?? '');
      const isReport =
        behalf === undefined &&
        old?.peer === peer &&
        sameValue(next, { ...old, failure: next?.failure });
      return isDuty(behalf) || isReport
        ? undefined
        : `only the duty ${MAINTENANCE_DUTY} asks a peer to leave`;
    },
  },
];
