// What a user of another zone is called here, so that no right here is his until somebody gives it to that name.

import type { User } from '../request/api-request.ts';

/** The only group that means the same in all zones. */
const AUTHENTICATED = 'system:authenticated';

/** `zone:office:anna` for anna of office, and likewise for groups, `system:masters` among them. */
export const guestUser = (zone: string, { name, groups }: User): User => ({
  name: `zone:${zone}:${name}`,
  groups: groups.map((group) => (group === AUTHENTICATED ? group : `zone:${zone}:${group}`)),
});
