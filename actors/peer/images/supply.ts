// Starts this machine's checks of image supply, and the loop that records which logins its pods have.

import { spawnLoop, type LoopDefinition } from '../../../runtime/index.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { supplyActor, supplyProtocol, type SupplySource } from '../../node/images/supply-actor.ts';
import type { SupplyChecks } from '../../node/images/supply-checks.ts';
import { isServing } from '../../objects/maintenance/workloads.ts';
import type { ObjectChange, ObjectView } from '../../objects/objects.ts';
import type { OpenedParts } from '../../resources/peer-parts.ts';
import { supervision } from '../supervision.ts';

const SETTLE_MS = 1_000;

/** A pod whose image is on its machine pulls nothing, and neither does a pod whose Secret is renewed. */
function accessLoop(node: string, view: ObjectView, checks: SupplyChecks): LoopDefinition {
  const servesHere = (pod: ObjectChange['object']): boolean =>
    (pod as Stored<'Pod'> | undefined)?.spec?.nodeName === node && isServing(pod as Stored<'Pod'>);
  const matters = ({ kind, object, previous }: ObjectChange): boolean =>
    kind === 'Pod'
      ? servesHere(object) && !servesHere(previous)
      : (object as Stored<'Secret'> | undefined)?.type?.startsWith('kubernetes.io/docker') === true;
  return {
    watch: ({ debounce }) => [
      view.watch(['Pod', 'Secret'], (change) => {
        if (matters(change)) debounce(SETTLE_MS);
      }),
    ],
    step: async () => {
      for (const pod of view.podsOnNode(node).filter(isServing)) await checks.recordAccess(pod);
      return undefined;
    },
  };
}

export function spawnSupplyChecks(
  node: string,
  { system, objects: { view } }: OpenedParts,
  checks: SupplyChecks | undefined,
): void {
  const source: SupplySource = {
    check: async ({ namespace, name, maxAgeMs }) => {
      const pod = view.get('Pod', namespace, name);
      return pod?.spec?.nodeName === node ? ((await checks?.check(pod, maxAgeMs)) ?? null) : null;
    },
  };
  system.spawn(supplyProtocol.path, supplyActor, source, supervision);
  if (checks !== undefined) spawnLoop(system.spawn, 'image-access', accessLoop(node, view, checks));
}
