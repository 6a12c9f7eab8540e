// Which namespaces may reach the cloud's metadata addresses, where a machine's credentials are. Pure.

import { prefixEnd } from '../../../consensus/index.ts';
import type { KubernetesObject } from '../../kinds/kinds.ts';
import { storePrefix } from '../store/object-keys.ts';
import type { Migration } from '../upgrade/migration.ts';
import { convertObjects } from '../upgrade/stored-objects.ts';
import { grantedTo, withInherited } from './namespace-grants.ts';

export const mayReachMetadata = (namespace: KubernetesObject | undefined): boolean =>
  grantedTo(namespace, 'metadata-access').includes('allow');

/** Nothing records which pods use the addresses, so every namespace that runs any keeps them. */
export const metadataMigration: Migration = {
  name: 'metadata-access',
  description:
    "The pods of new namespaces cannot reach the cloud's metadata addresses. `skein doctor` lists the namespaces that still can.",
  offUntilThen:
    "all pods may still read their machine's credentials from the cloud's metadata addresses",
  plan: (view) => {
    const hasPods = (namespace: string): boolean =>
      (['Pod', 'CronJob'] as const).some((kind) => {
        const prefix = storePrefix(kind, namespace);
        return view.range(prefix, prefixEnd(prefix)).kvs.length > 0;
      });
    return convertObjects(view, 'Namespace', (namespace) =>
      hasPods(namespace.metadata.name)
        ? withInherited(namespace, 'metadata-access', ['allow'])
        : namespace,
    );
  },
};
