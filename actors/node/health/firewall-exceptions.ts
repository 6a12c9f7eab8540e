// Exceptions to a firewall's default: the ports that an earlier release let through, and their migration. Pure.

import type { ObjectView } from '../../objects/objects.ts';
import { grantedTo, unconfirmedIn, withInherited } from '../../objects/access/namespace-grants.ts';
import { exceptionFor } from '../../objects/routing/firewall-defaults.ts';
import type { Migration } from '../../objects/upgrade/migration.ts';
import { convertObjects, storedObjects } from '../../objects/upgrade/stored-objects.ts';
import { portsPublishedBy, type PublishedPort } from './published-ports.ts';

type View = Pick<ObjectView, 'list'>;

/** An exception ends when its namespace no longer publishes the port, so that no other namespace inherits it. */
export function exceptedPorts(view: View): readonly (PublishedPort & { isConfirmed: boolean })[] {
  return view.list('Namespace').flatMap((namespace) => {
    const granted = grantedTo(namespace, 'firewall-exceptions');
    if (granted.length === 0) return [];
    const { name } = namespace.metadata;
    const isConfirmed = unconfirmedIn(namespace, 'firewall-exceptions').length === 0;
    return portsPublishedBy(view.list('Service', name), view.list('Pod', name))
      .filter((port) => granted.includes(exceptionFor(port)))
      .map((port) => ({ ...port, isConfirmed }));
  });
}

export const firewallMigration: Migration = {
  name: 'firewall-defaults',
  description:
    'A firewall that denies by default closes ports that are published from now on. `skein doctor` lists those that still pass one.',
  offUntilThen: 'published ports still pass a firewall that denies by default',
  plan: (view) => {
    const published = Map.groupBy(
      portsPublishedBy(storedObjects(view, 'Service'), storedObjects(view, 'Pod')),
      ({ namespace }) => namespace,
    );
    return convertObjects(view, 'Namespace', (namespace) => {
      const ports = published.get(namespace.metadata.name)?.map(exceptionFor);
      return ports ? withInherited(namespace, 'firewall-exceptions', ports) : namespace;
    });
  },
};
