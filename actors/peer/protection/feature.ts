// The protection feature: moves of volumes, images in advance, and forecasts of what a loss would stop.

import { spawnLoop } from '../../../runtime/index.ts';
import { ensureImages } from '../../node/containers/pod/pod-images.ts';
import { serveMoves } from '../../node/storage/moves/move-source.ts';
import { startMoveWorkers, type WorkerDependencies } from '../../node/storage/moves/move-worker.ts';
import { engineImages } from '../../objects/images/node-images.ts';
import { claimUsers } from '../../objects/storage/claim-users.ts';
import { volumeMoveRules } from '../../objects/storage/volume-moves.ts';
import { lossForecasts } from '../../resources/protection/loss-forecast.ts';
import { volumeMoves } from '../../resources/protection/move-resource.ts';
import { survivalReports } from '../../resources/protection/survival-reports.ts';
import { trialPlacement } from '../../zone/scheduling/trial-placement.ts';
import { volumeMovesDuty } from '../../zone/storage/moves/move-duty.ts';
import type { Feature, RunningNode, RunningPeer } from '../feature.ts';
import { standbyImagesLoop } from './standby-images.ts';

export const protectionFeature: Feature = {
  duties: ({ parts: { store, objects } }) => [
    volumeMovesDuty(store, objects, trialPlacement(objects.view, store.view)),
  ],
  recordRules: () => volumeMoveRules,
  start: (peer) => {
    const {
      parts,
      node,
      ports: { clock, random },
    } = peer;
    if (node?.driver.images !== undefined && parts.fullPeer === undefined)
      spawnLoop(parts.system.spawn, 'standby-images', standbyImagesLoop(peer, node));
    const stops = node === undefined ? [] : takePartInMoves(peer, node);
    const deps = { ...parts, clock, random };
    return {
      resources: [volumeMoves(deps), survivalReports(deps), lossForecasts(deps)],
      prepareStop: () => stops.forEach((stop) => stop()),
    };
  },
};

/** Returns the functions that stop it. */
function takePartInMoves(
  { options, parts, ports }: RunningPeer,
  { volumes, driver }: RunningNode,
): readonly (() => void)[] {
  const {
    store,
    mesh,
    system,
    objects: { view },
  } = parts;
  const { fileCopier: copier } = ports.pods;
  if (copier === undefined) return [];
  const pullImages: WorkerDependencies['pullImages'] = async (namespace, claims) => {
    for (const pod of claimUsers(view, namespace, claims)) {
      const missing = await ensureImages(
        { pod, driver, objects: view },
        engineImages(view, pod),
        ports.clock,
      );
      if (missing !== undefined)
        return `${options.name} lacks an image of pod ${pod.metadata.name}: ${missing}`;
    }
    return undefined;
  };
  const deps = { node: options.name, store, view, mesh, volumes, copier, pullImages };
  return [serveMoves(deps), ...startMoveWorkers(deps, system.spawn)];
}
