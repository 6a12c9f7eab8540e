// Keeps a process from taking a user or group that gives access to another namespace or to the machine. Pure.

import type { PodUser } from '../volumes/volume-disk.ts';
import type { ProcessRights } from '../keeper/keeper-protocol.ts';
import { isDerivedId } from './pod-user.ts';

/** Distributions create the groups of devices and services below this id. */
const FIRST_ORDINARY_ID = 1_000;
/** The system groups that give no access to devices, logs or credentials. */
const UNPRIVILEGED = /^(users|nogroup|nobody|bin|games|gnats|irc|list|man|news|proxy|www-data)$/;
/** These groups are privileged whatever their id. */
const PRIVILEGED = /^(sudo|wheel|admin|docker|lxd|incus(-admin)?|libvirt|microk8s)$/;

/** The names of the privileged groups by id, from the text of /etc/group. */
export const privilegedGroupsIn = (text: string): ReadonlyMap<number, string> =>
  new Map(
    text.split('\n').flatMap((line) => {
      const [name = '', , id = ''] = line.split(':');
      if (!/^\d+$/.test(id) || UNPRIVILEGED.test(name)) return [];
      return Number(id) < FIRST_ORDINARY_ID || PRIVILEGED.test(name) ? [[Number(id), name]] : [];
    }),
  );

export interface IdOwners {
  /** The user that the driver chose for this pod. */
  readonly own: PodUser;
  /** The rights of the containers that pods of other namespaces have on this machine. */
  readonly others: readonly ProcessRights[];
  readonly privilegedGroups: ReadonlyMap<number, string>;
}

const groupsOf = ({ user, groups = [] }: ProcessRights): readonly number[] =>
  user === undefined ? groups : [user.gid, ...groups];

/** Why the process may not have these rights; undefined if it may. */
export function idConflict(
  rights: ProcessRights,
  { own, others, privilegedGroups }: IdOwners,
): string | undefined {
  const remedy = 'choose another id, or omit it';
  const taken = (what: string, id: number, isInUse: boolean): string | undefined => {
    if (isDerivedId(id)) return `${what} ${id} is reserved for the users of other pods: ${remedy}`;
    return isInUse
      ? `${what} ${id} is in use by a pod of another namespace on this machine: ${remedy}`
      : undefined;
  };
  const { uid = own.uid } = rights.user ?? {};
  const isUserInUse = others.some(({ user }) => user?.uid === uid);
  const ofUser = uid === own.uid ? undefined : taken('user', uid, isUserInUse);
  if (ofUser !== undefined) return ofUser;
  const groupsInUse = new Set(others.flatMap(groupsOf));
  for (const gid of groupsOf(rights).filter((one) => one !== own.gid)) {
    const name = privilegedGroups.get(gid);
    if (name !== undefined) {
      return `group ${gid} is the privileged group ${name} of this machine: ${remedy}`;
    }
    const ofGroup = taken('group', gid, groupsInUse.has(gid));
    if (ofGroup !== undefined) return ofGroup;
  }
  return undefined;
}
