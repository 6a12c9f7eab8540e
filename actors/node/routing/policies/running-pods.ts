// Tracks the pods on this machine and their IPs, from address assignment until the pod is completely removed. The store
// learns an address later, and forgets a force-deleted pod while it is still running.

import type { Stored } from '../../../kinds/kinds.ts';
import { isStaticUid } from '../../../kinds/pod/mirror-pod.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { addressesOfPod } from './policies-in-view.ts';

export interface RunningPods {
  /**
   * Records a pod's addresses. Returns the pods that previously had any of these addresses: an address belongs to the
   * pod that got it last.
   */
  readonly started: (uid: string, addresses: readonly string[]) => readonly string[];
  /** Records that the pod is completely removed. Returns false if it was not known. */
  readonly ended: (uid: string) => boolean;
  readonly addressesOf: (pod: Stored<'Pod'>) => readonly string[];
  /** The addresses of a pod that runs here but is not in the store, because it was deleted while this peer was down. */
  readonly unknownAddresses: (uid: string) => readonly string[];
  /** Pods that still run but were deleted from the store, by uid. */
  readonly leaving: ReadonlyMap<string, Stored<'Pod'>>;
  /** The local pod with this address. Undefined if there is none, and for `hostNetwork` pods. */
  readonly at: (address: string) => Stored<'Pod'> | undefined;
  readonly close: () => void;
}

/** `node` is the name of this peer's Node. */
export function createRunningPods(
  view: Pick<ObjectView, 'getByUid' | 'podsOnNode' | 'watch'>,
  node: string,
): RunningPods {
  /**
   * The addresses of each pod, by uid. Empty for pods that have ended: their status still shows addresses that are free
   * now.
   */
  const known = new Map<string, readonly string[]>();
  const leaving = new Map<string, Stored<'Pod'>>();

  const ended = (uid: string): boolean => {
    if (!known.has(uid)) return false;
    if (view.getByUid('Pod', uid) === undefined) known.delete(uid);
    else known.set(uid, []);
    leaving.delete(uid);
    return true;
  };
  const addressesOf = (pod: Stored<'Pod'>): readonly string[] =>
    known.get(pod.metadata.uid) ?? addressesOfPod(pod);

  const close = view.watch(['Pod'], ({ object, previous }) => {
    const uid = previous?.metadata.uid;
    // After a gap in updates, the same name may belong to a different pod.
    if (uid === undefined || uid === object?.metadata.uid) return;
    if ((known.get(uid) ?? []).length > 0) leaving.set(uid, previous as Stored<'Pod'>);
    else known.delete(uid);
  });

  return {
    started: (uid, addresses) => {
      const before = [...known].flatMap(([other, theirs]) =>
        other !== uid && theirs.some((one) => addresses.includes(one)) ? [other] : [],
      );
      before.forEach(ended);
      known.set(uid, addresses);
      return before;
    },
    ended,
    unknownAddresses: (uid) =>
      // Static pods appear in the store a little later.
      leaving.has(uid) || isStaticUid(uid) || view.getByUid('Pod', uid) !== undefined
        ? []
        : (known.get(uid) ?? []),
    addressesOf,
    leaving,
    at: (address) =>
      [...view.podsOnNode(node), ...leaving.values()].find(
        (pod) => pod.spec?.hostNetwork !== true && addressesOf(pod).includes(address),
      ),
    close,
  };
}
