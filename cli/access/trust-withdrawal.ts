// Ends the trust in a removed user, so that a later user of the same name needs an administrator's consent too.

import { grantedTo, keyInEffect } from '../../actors/index.ts';
import { isAdministrator } from '../client/access-review.ts';
import type { Client } from '../client/client.ts';

/** In one namespace, or else in all. Only a cluster administrator can. */
export async function withdrawTrust(client: Client, user: string, only?: string): Promise<void> {
  if (!(await isAdministrator(client))) return;
  const { namespaces } = client.api;
  for (const namespace of await namespaces.list()) {
    const { name } = namespace.metadata;
    const writers = grantedTo(namespace, 'trusted-writers');
    if ((only ?? name) !== name || !writers.includes(`user:${user}`)) continue;
    const others = writers.filter((writer) => writer !== `user:${user}`);
    const annotations = { [keyInEffect(namespace, 'trusted-writers')]: others.join() };
    await namespaces.patch(name, { metadata: { annotations } });
  }
}
