// Asks the API what the user may do, with a SelfSubjectAccessReview.

import type { ResourceAttributes } from 'kubernetes-types/authorization/v1.d.ts';
import { refused } from '../shell/failure.ts';
import type { Client } from './client.ts';

export async function isAllowed(
  client: Client,
  resourceAttributes: ResourceAttributes,
): Promise<boolean> {
  const { status } = await client.api.selfSubjectAccessReviews.create({
    spec: { resourceAttributes },
  });
  return status?.allowed === true;
}

export const isAdministrator = (client: Client): Promise<boolean> =>
  isAllowed(client, { verb: '*', group: '*', resource: '*' });

/** For a command that would otherwise be refused halfway. `action` completes "Only a cluster administrator may". */
export async function assertAdministrator(client: Client, action: string): Promise<void> {
  if (!(await isAdministrator(client)))
    throw refused(
      `Only a cluster administrator may ${action}. For a zone other than your own, see \`skein zones allow --admin\`.`,
    );
}
