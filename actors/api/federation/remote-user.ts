// Prefixes the names of remote users, so that they have no rights in this zone until an administrator grants some.

import type { User } from '../request/api-request.ts';

/** The only group that means the same in all zones. */
const AUTHENTICATED = 'system:authenticated';

/** `zone:office:anna` for anna of office, and likewise for groups, `system:masters` among them. */
export const remoteUser = (zone: string, { name, groups }: User): User => ({
  name: `zone:${zone}:${name}`,
  groups: groups.map((group) => (group === AUTHENTICATED ? group : `zone:${zone}:${group}`)),
});

/** Whether a person makes the request, rather than a controller, a node or a pod. */
export const isPerson = ({ name }: User): boolean => !name.startsWith('system:');
