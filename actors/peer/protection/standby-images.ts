// The loop that pulls the images of protected workloads to this machine before their pods need them.

import type { LoopDefinition } from '../../../runtime/index.ts';
import { isNodeSchedulable } from '../../kinds/core/node-status.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { ensureImages } from '../../node/containers/pod/pod-images.ts';
import { charterRecord } from '../../objects/federation/charter.ts';
import { engineImages, hasEngine } from '../../objects/images/node-images.ts';
import { podsKeptOn } from '../../objects/images/standby-images.ts';
import type { ObjectChange } from '../../objects/objects.ts';
import type { RunningNode, RunningPeer } from '../feature.ts';

const SETTLE_MS = 500;
const RETRY_MS = 30_000;
/** A nearly full disk loses unused images, and they are pulled again after this time. */
const CHECK_INTERVAL_MS = 600_000;

const isKeeper = (node: ObjectChange['object']): boolean =>
  node !== undefined &&
  isNodeSchedulable(node as Stored<'Node'>) &&
  hasEngine(node as Stored<'Node'>);

/** Most changes of workloads and Nodes concern only their status. */
const matters = ({ kind, object, previous }: ObjectChange): boolean =>
  kind === 'Node'
    ? isKeeper(object) !== isKeeper(previous)
    : object?.metadata.generation === undefined ||
      object.metadata.generation !== previous?.metadata.generation;

export function standbyImagesLoop(
  { options: { name }, parts }: RunningPeer,
  { driver, status }: RunningNode,
): LoopDefinition {
  const { store, objects, mesh } = parts;
  const { view } = objects;
  const isFull = (node: string): boolean => mesh.memberNamed(node)?.facts.isLight !== true;
  let lastProblem: string | undefined;
  return {
    watch: ({ debounce }) => [
      charterRecord.watch(store, () => debounce(SETTLE_MS)),
      view.watch(
        ['Namespace', 'Deployment', 'StatefulSet', 'CronJob', 'PersistentVolume', 'Node'],
        (change) => {
          if (matters(change)) debounce(SETTLE_MS);
        },
      ),
    ],
    step: async ({ clock, log }) => {
      const pods = podsKeptOn(view, store.view, name, isFull);
      if (pods.length === 0) return undefined;
      const isShortOfSpace = view
        .get('Node', '', name)
        ?.status?.conditions?.some((one) => one.type === 'DiskPressure' && one.status === 'True');
      if (isShortOfSpace === true) return CHECK_INTERVAL_MS;
      let problem: string | undefined;
      for (const pod of pods) {
        const missing = await ensureImages(
          { pod, driver, objects: view },
          engineImages(view, pod),
          clock,
        );
        problem ??= missing;
      }
      status.tell({ type: 'images' });
      if (problem !== undefined && problem !== lastProblem)
        log.warn('failed to pull an image for a failover; retrying', { why: problem });
      lastProblem = problem;
      return problem === undefined ? CHECK_INTERVAL_MS : RETRY_MS;
    },
  };
}
