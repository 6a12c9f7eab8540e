// Tracks which pods of this machine may reach the cloud's metadata addresses, as nftables set elements. Pure.

import type { ObjectView } from '../../../objects/objects.ts';
import { mayReachMetadata } from '../../../objects/access/metadata-access.ts';
import { METADATA_CLIENTS } from '../nftables/metadata-rules.ts';
import type { RulesetChange, Family } from '../nftables/ruleset.ts';
import { familyOf } from '../services/frontends.ts';
import { createElementLedger } from './element-owners.ts';
import type { RunningPods } from './running-pods.ts';

/** Each call returns the changes since the one before. */
export function createMetadataClients(
  family: Family,
  node: string,
  view: Pick<ObjectView, 'get' | 'podsOnNode'>,
  pods: RunningPods,
): () => readonly RulesetChange[] {
  const ledger = createElementLedger();
  return () =>
    ledger.replace(
      node,
      [...view.podsOnNode(node), ...pods.leaving.values()]
        .filter(({ spec }) => spec?.hostNetwork !== true)
        .filter(({ metadata }) => mayReachMetadata(view.get('Namespace', '', metadata.namespace)))
        .flatMap(pods.addressesOf)
        .filter((address) => familyOf(address) === family)
        .map((key) => ({ type: 'element', in: METADATA_CLIENTS, key })),
    );
}
